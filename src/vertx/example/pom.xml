<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-example</artifactId>
  <name>vertx-cluster Vert.x example</name>
  <description>A clustered Vert.x application in one jar; see docs/developers/vertx.md.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <module.name>io.bop.vxc.example</module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-health-check</artifactId>
      <version>${vertx5.core.version}</version>
    </dependency>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
    </dependency>
  </dependencies>

  <build>
    <finalName>example</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <release>11</release>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <example.jar>${project.build.directory}/${project.build.finalName}.jar</example.jar>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <!-- Otherwise the previous shaded jar counts as up to date, and its old contents override the dependencies. -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <!-- one jar with all it needs -->
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/versions/*/module-info.class</exclude>
                    <exclude>module-info.class</exclude>
                  </excludes>
                </filter>
              </filters>
              <transformers>
                <!-- Vert.x finds the cluster manager by such a file -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                  <resource>META-INF/io.netty.versions.properties</resource>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
                  <mainClass>io.bop.vxc.example.Main</mainClass>
                  <manifestEntries>
                    <Multi-Release>true</Multi-Release>
                  </manifestEntries>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Vert.x, the cluster manager and vxcd. The activation is that of the parent's profile. -->
    <profile>
      <id>embedded</id>
      <activation>
        <property><name>!skipEmbedded</name></property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.bop</groupId>
          <artifactId>vxc-vertx5-embedded</artifactId>
          <version>${project.version}</version>
        </dependency>
      </dependencies>
    </profile>
    <!-- vxc, for the preStop hook in statefulset.yaml. The activation is that of the parent's profile. -->
    <profile>
      <id>cli</id>
      <activation>
        <file><exists>${basedir}/../../../build/packages/static</exists></file>
        <property><name>!skipEmbedded</name></property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.bop</groupId>
          <artifactId>vxc-cli</artifactId>
          <version>${project.version}</version>
          <scope>runtime</scope>
        </dependency>
      </dependencies>
    </profile>
    <!-- With -DskipEmbedded, the application needs a separate vxcd. -->
    <profile>
      <id>separate-server</id>
      <activation>
        <activeByDefault>true</activeByDefault>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.bop</groupId>
          <artifactId>vxc-vertx5</artifactId>
          <version>${project.version}</version>
        </dependency>
        <dependency>
          <groupId>io.vertx</groupId>
          <artifactId>vertx-core</artifactId>
          <version>${vertx5.core.version}</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
