# The image for statefulset.yaml. The jar needs the static vxcd: see docs/operators/kubernetes.md.
FROM eclipse-temurin:25-jre
COPY target/example.jar /app/example.jar
