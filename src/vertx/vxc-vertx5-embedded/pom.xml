<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <!-- do_not_remove: published-with-gradle-metadata -->
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-vertx5-embedded</artifactId>
  <name>vertx-cluster for Vert.x 5 with an embedded node</name>
  <description>Vert.x 5, the cluster manager and the vxcd server in one dependency.</description>

  <properties>
    <module.name>io.bop.vxc.vertx5.embedded</module.name>
    <readme.jars.phase>verify</readme.jars.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-vertx5</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-node</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
      <version>${vertx5.core.version}</version>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>${project.basedir}</directory>
        <includes><include>README.md</include></includes>
        <targetPath>META-INF/${project.artifactId}</targetPath>
      </resource>
    </resources>
    <plugins>
      <!-- Gradle selects the highest version of a dependency, so this POM would upgrade vertx-core alone in a project
           with an older Vert.x. Gradle's own metadata can state a version that yields to the project's. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>gradle-metadata</id>
            <phase>package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <property name="metadata" value="${project.build.directory}/${project.build.finalName}.module"/>
                <echo file="${metadata}">{
  "formatVersion": "1.1",
  "component": {"group": "io.bop", "module": "${project.artifactId}", "version": "${project.version}"},
  "variants": [{
    "name": "runtimeElements",
    "attributes": {"org.gradle.category": "library", "org.gradle.usage": "java-runtime"},
    "dependencies": [
      {"group": "io.bop", "module": "vxc-vertx5", "version": {"requires": "${project.version}"}},
      {"group": "io.bop", "module": "vxc-node", "version": {"requires": "${project.version}"}},
      {"group": "io.vertx", "module": "vertx-core", "version": {"prefers": "${vertx5.core.version}"}}
    ]
  }]
}</echo>
                <attachartifact file="${metadata}" type="module"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <keepCommentsInPom>true</keepCommentsInPom> <!-- the first one makes Gradle read that metadata -->
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
