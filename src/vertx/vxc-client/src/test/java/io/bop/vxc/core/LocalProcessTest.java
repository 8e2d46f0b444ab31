package io.bop.vxc.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LocalProcessTest {
    @Test
    void namesTheProgramWithoutItsArguments() {
        assertEquals("Shop", LocalProcess.programOf("com.example.Shop --password secret", "lib/a.jar:lib/b.jar"));
        assertEquals("Shop", LocalProcess.programOf("com.example.Shop", "shop.jar"));
        assertEquals("Shop", LocalProcess.programOf("shop.app/com.example.Shop secret", ""));
        assertEquals("shop-1.2.jar", LocalProcess.programOf("/opt/shop-1.2.jar secret", "/opt/shop-1.2.jar"));
        assertEquals("shop.jar", LocalProcess.programOf("C:\\My Apps\\shop.jar secret", "C:\\My Apps\\shop.jar"));
        assertEquals("Hello.java",
                LocalProcess.programOf("jdk.compiler/com.sun.tools.javac.launcher.Main src/Hello.java secret", "lib"));
        assertEquals("", LocalProcess.programOf("", ""));
    }
}
