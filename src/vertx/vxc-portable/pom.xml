<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-portable</artifactId>
  <name>vertx-cluster portable node</name>
  <description>The vxcd server as JVM bytecode. Applications get it as a resource of vxc-node.</description>

  <properties>
    <module.name>io.bop.vxc.portable</module.name>
    <chicory.version>1.7.5</chicory.version>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.dylibso.chicory</groupId>
      <artifactId>runtime</artifactId>
      <version>${chicory.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <outputFile>${project.build.directory}/node/vxcd.jar</outputFile>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/**</exclude>
                    <exclude>module-info.class</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.bop.vxc.portable.Main</mainClass>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>prerequisites</id>
            <phase>validate</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="ant.classpath" refid="maven.plugin.classpath"/>
                <ant antfile="${project.basedir}/build.xml" target="prepare"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>webassembly</id>
            <phase>initialize</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target><ant antfile="${project.basedir}/build.xml" target="compile"/></target>
            </configuration>
          </execution>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target><ant antfile="${project.basedir}/build.xml" target="package"/></target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Not run from Ant, which cannot read Maven's settings. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>3.8.1</version>
        <executions>
          <execution>
            <id>sources</id>
            <phase>validate</phase>
            <goals><goal>java</goal></goals>
            <configuration>
              <mainClass>io.bop.vxc.build.FetchSources</mainClass>
              <includePluginDependencies>true</includePluginDependencies>
              <cleanupDaemonThreads>false</cleanupDaemonThreads>
              <additionalClasspathElements>
                <element>${project.build.directory}/build-classes</element>
              </additionalClasspathElements>
              <arguments>
                <argument>${vxc.root}</argument>
                <argument>${project.build.directory}/libraries</argument>
                <argument>offline=${session.offline}</argument> <!-- the prefix makes it a string -->
                <argument>${settings.activeProxy.protocol}</argument>
                <argument>${settings.activeProxy.host}</argument>
                <argument>port=${settings.activeProxy.port}</argument>
                <argument>${settings.activeProxy.username}</argument>
                <argument>${settings.activeProxy.password}</argument>
                <argument>${settings.activeProxy.nonProxyHosts}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
        <dependencies>
          <dependency>
            <groupId>org.apache.ant</groupId>
            <artifactId>ant</artifactId>
            <version>1.10.18</version> <!-- that of maven-antrun-plugin -->
          </dependency>
        </dependencies>
      </plugin>
      <plugin>
        <artifactId>maven-checkstyle-plugin</artifactId>
        <configuration>
          <sourceDirectories>
            <directory>${project.build.sourceDirectory}</directory>
            <directory>${project.basedir}/src/build/java</directory>
          </sourceDirectories>
        </configuration>
      </plugin>
      <!-- Generates the class Vxcd, and an interface for each import module of src/portable/host.h. -->
      <plugin>
        <groupId>com.dylibso.chicory</groupId>
        <artifactId>chicory-compiler-maven-plugin</artifactId>
        <version>${chicory.version}</version>
        <executions>
          <execution>
            <goals><goal>compile</goal></goals>
            <configuration>
              <wasmFile>${project.build.directory}/vxcd.wasm</wasmFile>
              <name>io.bop.vxc.portable.Vxcd</name>
              <moduleInterface>io.bop.vxc.portable.Host</moduleInterface>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <release>11</release>
          <!-- No -Werror: the warning about sun.misc.Signal, which has no replacement, cannot be suppressed. -->
          <compilerArgs combine.self="override">
            <arg>-XDstringConcat=inline</arg> <!-- saves the start of a JVM 50 ms -->
          </compilerArgs>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
