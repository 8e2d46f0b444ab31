<?xml version="1.0" encoding="UTF-8"?>
<!-- Verifies the output of `tools/package static` and copies ${program} into the jar's directory ${resources}, for
     vxc-node and vxc-cli. It runs no program, so it works on any operating system. -->
<project default="required" xmlns:if="ant:if" xmlns:unless="ant:unless">
  <!-- Outside Debian, tools/up vertx selects "dynamic". Only it does, because those programs must not be deployed. -->
  <property name="vxc.programs" value="static"/>
  <property name="programs" location="${vxc.root}/build/packages/${vxc.programs}"/>
  <property name="remedy" value="run tools/package static or the container build, or delete build/packages/static to omit native programs"/>

  <macrodef name="pack">
    <attribute name="arch"/>
    <sequential>
      <local name="sha256"/>
      <fail message="${programs}/@{arch} is incomplete: ${remedy}">
        <condition>
          <resourcecount when="ne" count="4">
            <fileset dir="${programs}/@{arch}" includes="${program} SHA256SUMS THIRD-PARTY-NOTICES VERSION"
                     erroronmissingdir="false"/>
          </resourcecount>
        </condition>
      </fail>
      <loadfile property="@{arch}.version" srcfile="${programs}/@{arch}/VERSION">
        <filterchain><striplinebreaks/></filterchain>
      </loadfile>
      <fail message="${programs}/@{arch} has version ${@{arch}.version}, not ${project.version}: ${remedy}">
        <condition><not><equals arg1="${@{arch}.version}" arg2="${project.version}"/></not></condition>
      </fail>
      <checksum file="${programs}/@{arch}/${program}" algorithm="SHA-256" property="sha256"/>
      <fail message="${programs}/@{arch}/${program} does not match SHA256SUMS: ${remedy}">
        <condition>
          <not><resourcecontains resource="${programs}/@{arch}/SHA256SUMS" substring="${sha256}  ${program}"/></not>
        </condition>
      </fail>
      <copy todir="${project.build.outputDirectory}/${resources}/@{arch}">
        <fileset dir="${programs}/@{arch}" includes="${program} SHA256SUMS THIRD-PARTY-NOTICES sbom.cdx.json"/>
      </copy>
    </sequential>
  </macrodef>

  <target name="native">
    <available property="has.x86_64" file="${programs}/x86_64"/>
    <available property="has.aarch64" file="${programs}/aarch64"/>
    <!-- Timestamps do not show whether an earlier copy is current. -->
    <delete dir="${project.build.outputDirectory}/${resources}"/>
    <pack arch="x86_64" if:set="has.x86_64"/>
    <pack arch="aarch64" if:set="has.aarch64"/>
    <echo level="warning" message="${project.artifactId} omits x86_64; to include it, see docs/operators/build.md"
          unless:set="has.x86_64"/>
    <echo level="warning" message="${project.artifactId} omits aarch64; to include it, see docs/operators/build.md"
          unless:set="has.aarch64"/>
  </target>

  <target name="required" depends="native">
    <fail message="${programs} has no programs: ${remedy}" unless="has.x86_64" unless:set="has.aarch64"/>
  </target>

  <target name="node" depends="native">
    <copy todir="${project.build.outputDirectory}/${resources}/jvm">
      <fileset dir="${vxc.root}/src/vertx/vxc-portable/target/node" excludes="vxcd"/>
    </copy>
    <condition property="x86_64" value=", native x86_64" else=""><isset property="has.x86_64"/></condition>
    <condition property="aarch64" value=", native aarch64" else=""><isset property="has.aarch64"/></condition>
    <echo level="info" message="${project.artifactId} includes these nodes: portable${x86_64}${aarch64}"/>
  </target>
</project>
