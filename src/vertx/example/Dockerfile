# The image for statefulset.yaml. Run ./tools/up vertx first.
FROM eclipse-temurin:17-jre
COPY target/example.jar /app/example.jar
