import com.sun.source.doctree.ReferenceTree;
import com.sun.source.util.DocTreePath;
import com.sun.source.util.DocTreePathScanner;
import com.sun.source.util.DocTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.processing.AbstractProcessor;
import javax.annotation.processing.RoundEnvironment;
import javax.annotation.processing.SupportedAnnotationTypes;
import javax.annotation.processing.SupportedOptions;
import javax.lang.model.SourceVersion;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.PackageElement;
import javax.lang.model.element.Parameterizable;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.tools.Diagnostic;
import javax.tools.StandardLocation;

/**
 * Compares the public types with types.txt, and rejects internals in the signatures and links of the supported API.
 * It also writes the example of each supported package, which consists of class members, to a source file.
 */
@SupportedAnnotationTypes("*")
@SupportedOptions("types")
public final class SupportedApi extends AbstractProcessor {
    private static final Pattern OWN_TYPE = Pattern.compile("io[.]bop([.]\\w+)+");
    private static final Pattern JAVA_EXAMPLE = Pattern.compile("(?s)<pre>(?:[{]@code|<code>)(.*?)(?:}|</code>)</pre>");
    private static final List<String> EXAMPLE_IMPORTS = List.of("java.util.concurrent.atomic", "java.util.function",
            "io.vertx.core", "io.vertx.core.json", "io.vertx.ext.web", "io.vertx.ext.web.handler",
            "io.vertx.ext.web.sstore", "org.junit.jupiter.api");

    private final Map<String, String> statuses = new TreeMap<>(); // by type name

    @Override
    public SourceVersion getSupportedSourceVersion() {
        return SourceVersion.latestSupported();
    }

    @Override
    public boolean process(Set<? extends TypeElement> annotations, RoundEnvironment round) {
        if (statuses.isEmpty()) {
            try {
                readList();
                checkAll(ElementFilter.typesIn(round.getRootElements()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return false;
    }

    private void readList() throws IOException {
        for (String line : Files.readAllLines(Path.of(processingEnv.getOptions().get("types")))) {
            String[] words = line.replaceFirst("#.*", "").split(" ");
            Arrays.stream(words).skip(2).forEach(type -> statuses.put(words[1] + "." + type, words[0]));
        }
    }

    private void checkAll(Set<TypeElement> types) throws IOException {
        Map<String, String> unseen = new TreeMap<>(statuses);
        Set<Element> packages = new LinkedHashSet<>();
        for (TypeElement type : types) {
            if (type.getModifiers().contains(Modifier.PUBLIC) && !ImplDependencies.isImpl(type.toString())) {
                String status = unseen.remove(type.toString());
                require(status != null, type, "move this type to an impl package, or list it in types.txt");
                require("hidden".equals(status) == isHidden(type), type, "@hidden disagrees with types.txt");
                checkDeclaration(type);
                if (isSupported(type)) {
                    packages.add(type.getEnclosingElement());
                }
            }
        }
        require(unseen.isEmpty(), null, "types.txt lists types that are missing or not public: " + unseen.keySet());
        for (Element each : packages) {
            require(comment(each).contains("<pre>"), each, each + " needs a package-info.java with an example");
            checkLinks(each);
            writeExample(each);
        }
    }

    /** Even a hidden member must not have an impl type, because japicmp would then freeze that type's name. */
    private void checkDeclaration(Element element) {
        if (!element.getModifiers().contains(Modifier.PUBLIC) && !element.getModifiers().contains(Modifier.PROTECTED)) {
            return;
        }
        for (Matcher name = OWN_TYPE.matcher(signature(element).toString()); name.find(); ) {
            Element used = processingEnv.getElementUtils().getTypeElement(name.group());
            require(isSupported(element) ? isSupported(used) : !ImplDependencies.isImpl(name.group()), element,
                    "the signature exposes the internal type " + used);
        }
        if (isSupported(element)) {
            checkLinks(element);
        }
        element.getEnclosedElements().forEach(this::checkDeclaration);
    }

    private List<TypeMirror> signature(Element element) {
        List<TypeMirror> types = new ArrayList<>(List.of(element.asType()));
        if (element instanceof TypeElement) {
            types.addAll(processingEnv.getTypeUtils().directSupertypes(element.asType()));
        } else if (element instanceof ExecutableElement) {
            types.addAll(((ExecutableElement) element).getThrownTypes());
        }
        if (element instanceof Parameterizable) {
            ((Parameterizable) element).getTypeParameters().forEach(each -> types.addAll(each.getBounds()));
        }
        return types;
    }

    private void checkLinks(Element element) {
        if (comment(element).isEmpty()) {
            return;
        }
        DocTrees trees = DocTrees.instance(processingEnv);
        new DocTreePathScanner<Void, Void>() {
            @Override
            public Void visitReference(ReferenceTree link, Void none) {
                Element target = trees.getElement(getCurrentPath());
                require(target != null && isSupported(target), element, "the link to " + link
                        + " leaves the API; a method that shares its name with a field needs its parameter types");
                return null;
            }
        }.scan(new DocTreePath(trees.getPath(element), trees.getDocCommentTree(element)), null);
    }

    private void writeExample(Element pack) throws IOException {
        String name = pack.toString().replace('.', '_');
        String imports = Stream.concat(EXAMPLE_IMPORTS.stream().map(each -> each + ".*"),
                statuses.keySet().stream().filter(type -> statuses.get(type).equals("supported")))
                .map(each -> "import " + each + ";\n").collect(Collectors.joining());
        String members = JAVA_EXAMPLE.matcher(comment(pack)).results()
                .map(example -> example.group(1).replace("&#64;", "@")).collect(Collectors.joining());
        try (Writer file = processingEnv.getFiler().createResource(StandardLocation.SOURCE_OUTPUT, "", name + ".java")
                .openWriter()) {
            file.write(imports + "class " + name + " {" + members + "}\n");
        }
    }

    /** The public elements of other libraries count as supported. */
    private boolean isSupported(Element element) {
        if (element instanceof PackageElement) {
            return !ImplDependencies.isImpl(element.toString());
        }
        Element parent = element.getEnclosingElement();
        if (parent instanceof PackageElement && parent.toString().startsWith("io.bop.")) {
            return "supported".equals(statuses.get(element.toString()));
        }
        return element.getModifiers().contains(Modifier.PUBLIC) && !isHidden(element) && isSupported(parent);
    }

    private boolean isHidden(Element element) {
        return comment(element).contains("@hidden");
    }

    private String comment(Element element) {
        return Objects.toString(processingEnv.getElementUtils().getDocComment(element), "");
    }

    private void require(boolean condition, Element where, String message) {
        if (!condition) {
            processingEnv.getMessager().printMessage(Diagnostic.Kind.ERROR, message, where);
        }
    }
}
