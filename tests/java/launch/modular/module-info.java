module shop {
    requires io.vertx.core;
    requires io.bop.vxc.vertx.common;
    requires java.sql;

    exports shop;
}
