<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-node</artifactId>
  <name>vertx-cluster embedded node</name>
  <description>The vxcd server: portable for any JVM, and optionally native for Linux on x86-64 and arm64. It contains
    third-party libraries; see THIRD-PARTY-NOTICES in the jar.</description>

  <properties>
    <module.name>io.bop.vxc.node</module.name>
    <readme.jars.phase>verify</readme.jars.phase>
  </properties>

  <dependencies>
    <!-- Only orders the build. Its jar becomes a resource, and never reaches an application's class path. -->
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-portable</artifactId>
      <version>${project.version}</version>
      <scope>provided</scope>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>programs</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="program" value="vxcd"/>
                <property name="resources" value="io/bop/vxc/node"/>
                <ant antfile="${project.basedir}/programs.xml" target="node"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
