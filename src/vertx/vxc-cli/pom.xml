<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-cli</artifactId>
  <name>vertx-cluster command-line tool</name>
  <description>The static vxc program for Linux on x86-64 and arm64, as a runnable jar. It contains third-party
    libraries; see THIRD-PARTY-NOTICES in the jar.</description>

  <properties>
    <module.name>io.bop.vxc.cli</module.name>
  </properties>

  <dependencies>
    <!-- The classes that unpack a program are copied into the jar, so it needs nothing else. -->
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-vertx-common</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <build>
    <finalName>vxc-cli</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>programs</id>
            <phase>generate-resources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="program" value="vxc"/>
                <property name="resources" value="io/bop/vxc/cli"/>
                <ant antfile="${project.basedir}/../vxc-node/programs.xml"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation> <!-- otherwise the previous shaded jar counts as up to date -->
          <archive>
            <manifest><mainClass>io.bop.vxc.cli.Main</mainClass></manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <includes><include>io.bop:vxc-vertx-common</include></includes>
              </artifactSet>
              <minimizeJar>true</minimizeJar>
              <filters>
                <filter>
                  <artifact>io.bop:vxc-vertx-common</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                    <exclude>**/*.json</exclude>
                  </excludes>
                </filter>
              </filters>
              <!-- The copies must not conflict with a cluster manager on the same class path. -->
              <relocations>
                <relocation>
                  <pattern>io.bop.vxc.vertx</pattern>
                  <shadedPattern>io.bop.vxc.cli.internal</shadedPattern>
                </relocation>
              </relocations>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-source-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-javadoc-plugin</artifactId>
        <configuration>
          <excludePackageNames>io.bop.vxc.vertx.config</excludePackageNames>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
