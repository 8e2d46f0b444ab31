package io.bop.vxc.vertx.data;

import java.io.ObjectInputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/**
 * Adds limits to the deserialization filter of one stream. Setting a filter replaces the one that the stream got from
 * {@code jdk.serialFilter} or the filter factory, so the new filter consults both. The API is called by reflection
 * because Java 8 has it in {@code sun.misc}.
 */
final class SerialFilter implements InvocationHandler {
    private static final Api API = Api.find();

    private final Object inherited;
    private final Object limits;
    private String rejected;

    private SerialFilter(Object inherited, Object limits) {
        this.inherited = inherited;
        this.limits = limits;
    }

    /** @param limits in the syntax of {@code jdk.serialFilter} */
    static SerialFilter install(ObjectInputStream input, String limits) throws ReflectiveOperationException {
        if (API == null) {
            throw new ValueException("this JVM does not support deserialization filters: upgrade to Java 8u121"
                    + " or later");
        }
        try {
            SerialFilter filter = new SerialFilter(API.get(input), API.create.invoke(null, limits));
            API.set(input, filter.inherited == null
                    ? filter.limits
                    : Proxy.newProxyInstance(SerialFilter.class.getClassLoader(), new Class<?>[] {API.type}, filter));
            return filter;
        } catch (InvocationTargetException e) {
            throw new ValueException("cannot set deserialization limits in the JVM's filter: " + e.getCause(), e);
        }
    }

    /** Describes what the JVM's filter rejected; {@code null} if it rejected nothing. */
    String rejectedByJvm() {
        return rejected;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this, arguments);
        }
        try {
            Object status = method.invoke(inherited, arguments);
            if (isRejection(status)) {
                Class<?> type = (Class<?>) API.serialClass.invoke(arguments[0]);
                rejected = type == null ? "a serialized object" : type.getTypeName();
                return status;
            }
            Object withinLimits = method.invoke(limits, arguments);
            return isRejection(withinLimits) ? withinLimits : status;
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private static boolean isRejection(Object status) {
        return status == null || ((Enum<?>) status).name().equals("REJECTED");
    }

    private static final class Api {
        final Class<?> type;
        final Method create;
        final Method serialClass;
        private final boolean java8;
        private final Method get;
        private final Method set;

        private Api(String name, boolean java8) throws ReflectiveOperationException {
            this.java8 = java8;
            type = Class.forName(name);
            Class<?> config = Class.forName(name + "$Config");
            Class<?> stream = ObjectInputStream.class;
            create = config.getMethod("createFilter", String.class);
            serialClass = Class.forName(name + "$FilterInfo").getMethod("serialClass");
            get = java8 ? config.getMethod("getObjectInputFilter", stream) : stream.getMethod("getObjectInputFilter");
            set = java8
                    ? config.getMethod("setObjectInputFilter", stream, type)
                    : stream.getMethod("setObjectInputFilter", type);
        }

        /** Returns {@code null} if the JVM has no filters. */
        static Api find() {
            try {
                return new Api("java.io.ObjectInputFilter", false);
            } catch (ReflectiveOperationException beforeJava9) {
                try {
                    return new Api("sun.misc.ObjectInputFilter", true);
                } catch (ReflectiveOperationException before8u121) {
                    return null;
                }
            }
        }

        Object get(ObjectInputStream input) throws ReflectiveOperationException {
            return java8 ? get.invoke(null, input) : get.invoke(input);
        }

        void set(ObjectInputStream input, Object filter) throws ReflectiveOperationException {
            if (java8) {
                set.invoke(null, input, filter);
            } else {
                set.invoke(input, filter);
            }
        }
    }
}
