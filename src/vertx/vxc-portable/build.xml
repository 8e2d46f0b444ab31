<?xml version="1.0" encoding="UTF-8"?>
<!-- Compiles vxcd to WebAssembly with zig, on any operating system, and collects the files of the portable node. -->
<project xmlns:if="ant:if" xmlns:unless="ant:unless">
  <property environment="env"/>
  <property name="root" location="${vxc.root}"/>
  <property name="out" location="${project.build.directory}"/>
  <property name="libraries" location="${out}/libraries"/>
  <property name="licenses" location="${root}/tools/packaging/licenses"/>

  <!-- ==== zig ==== -->

  <target name="zig">
    <available property="has.own.zig" file="${root}/build/zig/ziglang/zig"/> <!-- from tools/up -->
    <property name="zig" value="${env.ZIG}" if:set="env.ZIG" unless:blank="${env.ZIG}"/>
    <property name="zig" value="${root}/build/zig/ziglang/zig" if:set="has.own.zig"/>
    <property name="zig" value="zig"/>
    <exec executable="${zig}" searchpath="true" failifexecutionfails="false" outputproperty="zig.version"
          logError="true">
      <arg value="version"/>
    </exec>
    <fail unless="zig.version" message="Cannot run ${zig}, which compiles the portable node. Put zig in PATH, set ZIG to
its path, or omit the embedded artifacts with -DskipEmbedded. See docs/developers/portable.md."/>
  </target>

  <!-- ==== libraries ==== -->

  <!-- Compiles FetchSources, which pom.xml then runs to fill the directory "libraries". -->
  <target name="prepare" depends="zig">
    <delete dir="${libraries}"/>
    <mkdir dir="${out}/build-classes"/>
    <javac srcdir="${basedir}/src/build/java" destdir="${out}/build-classes" release="11" encoding="UTF-8"
           includeantruntime="false" classpath="${ant.classpath}"/>
  </target>

  <target name="libraries" depends="zig">
    <copy file="${libraries}/RAFT/include/raft.h.in" tofile="${libraries}/RAFT/include/raft.h">
      <filterchain><replacestring from="@enable_v0@" to=""/></filterchain>
    </copy>
    <!-- zig has sys/queue.h only for other targets. Its preprocessor prints the macros. -->
    <mkdir dir="${libraries}/include/sys"/>
    <echo file="${libraries}/queue.c">#include &lt;sys/queue.h&gt;&#10;</echo>
    <exec executable="${zig}" searchpath="true" dir="${libraries}" failonerror="true">
      <arg line="cc -target x86_64-linux-gnu -E -dM queue.c"/>
      <redirector output="${libraries}/include/sys/queue.h" logError="true">
        <outputfilterchain>
          <linecontainsregexp><regexp pattern="^#define _?S?(LIST|TAILQ)_"/></linecontainsregexp>
        </outputfilterchain>
      </redirector>
    </exec>
    <!-- src/portable/include/platform.h declares what the node uses of these. -->
    <touch mkdirs="true" millis="1000000000000" verbose="false">
      <filelist dir="${libraries}/include" files="execinfo.h libdeflate.h zlib.h sys/wait.h linux/fs.h linux/magic.h
          linux/sockios.h openssl/crypto.h openssl/evp.h openssl/hmac.h openssl/sha.h"/>
    </touch>
  </target>

  <!-- ==== vxcd.wasm ==== -->

  <!-- zig caches each object file by the contents of its source and headers. -->
  <presetdef name="cc">
    <apply executable="${zig}" dir="${root}" failonerror="true">
      <arg line="cc -target wasm32-wasi -mcpu=mvp+bulk_memory+mutable_globals+nontrapping_fptoint+sign_ext"/>
      <arg line="-std=c23 -Os -g0 -fno-strict-aliasing -D_GNU_SOURCE= -DNDEBUG -D_WASI_EMULATED_GETPID"/>
      <arg line="-D_WASI_EMULATED_MMAN -D_WASI_EMULATED_PROCESS_CLOCKS -D_WASI_EMULATED_SIGNAL"/>
      <arg line="-I. -Isrc -Iinclude -Isrc/portable/include"/>
      <arg value="-ffile-prefix-map=${root}="/>
      <arg value="-I${libraries}/include"/>
      <arg value="-isystem${libraries}/RAFT/include"/>
      <arg value="-isystem${libraries}/LMDB/libraries/liblmdb"/>
      <arg value="-isystem${libraries}/LZ4/lib"/>
      <arg value="-isystem${libraries}/UTHASH/src"/>
      <arg value="-isystem${libraries}/XXHASH"/>
    </apply>
  </presetdef>

  <target name="compile" depends="libraries">
    <mkdir dir="${out}/objects"/>
    <cc dest="${out}/objects" force="true">
      <arg line="-std=c11 -w -c"/><srcfile/><arg value="-o"/><targetfile/>
      <fileset dir="${libraries}/RAFT/src" includes="*.c"/>
      <fileset dir="${libraries}/LZ4/lib" includes="lz4.c"/>
      <fileset dir="${root}/src/portable" includes="lmdb.c"/>
      <globmapper from="*.c" to="*.o"/>
    </cc>
    <!-- The linker drops what vxcd cannot reach, and fails if a function that it can reach is missing. -->
    <cc parallel="true" relative="true" forwardslash="true" failonerror="false" resultproperty="status"
        errorproperty="diagnostics">
      <arg line="-include platform.h -DXXH_INLINE_ALL= -ftrivial-auto-var-init=zero"/>
      <arg value="-DVXC_VERSION_TEXT=${project.version}"/>
      <arg line="-Wall -Wextra -Wshadow -Wconversion -Wformat=2 -Wno-unused-parameter -Wno-unused-value"/>
      <arg value="-Werror" if:set="has.own.zig"/> <!-- a warning of another release must not stop a user's build -->
      <arg line="-s -Wl,-z,stack-size=1048576 -Wl,--export=__stack_pointer -o"/>
      <arg file="${out}/vxcd.wasm"/>
      <fileset dir="${root}">
        <include name="src/**/*.c"/>
        <include name="storage/**/*.c"/>
        <include name="tools/vxcd/*.c"/>
        <include name="src/vertx/vxc-portable/target/objects/*.o"/>
        <excludesfile name="${root}/src/portable/omitted.txt"/>
      </fileset>
    </cc>
    <fail message="zig cannot compile the portable node; docs/developers/portable.md names the tested releases.&#10;${diagnostics}">
      <condition><isfailure code="${status}"/></condition>
    </fail>
  </target>

  <!-- ==== target/node ==== -->

  <macrodef name="notice">
    <attribute name="of"/>
    <attribute name="file"/>
    <sequential>
      <concat destfile="${out}/node/THIRD-PARTY-NOTICES" append="true" encoding="UTF-8">
        <header filtering="false">&#10;==== @{of} ====&#10;&#10;</header>
        <file file="@{file}"/>
      </concat>
    </sequential>
  </macrodef>

  <target name="package">
    <copy todir="${out}/node" overwrite="true">
      <fileset dir="${basedir}" includes="vxcd"/>
      <filterchain><fixcrlf eol="lf"/></filterchain>
    </copy>
    <!-- The cluster manager passes each line to the JVM as an argument. -->
    <copy file="${basedir}/jvm.options" todir="${out}/node" overwrite="true">
      <filterchain>
        <striplinecomments><comment value="#"/></striplinecomments>
        <fixcrlf eol="lf"/>
      </filterchain>
    </copy>
    <chmod file="${out}/node/vxcd" perm="755"/>
    <copy file="${root}/tools/packaging/NOTICE" tofile="${out}/node/THIRD-PARTY-NOTICES" overwrite="true"/>
    <notice of="libraft: LGPL-3.0" file="${licenses}/LGPL-3.0.txt"/>
    <notice of="libraft: GPL-3.0" file="${licenses}/GPL-3.0.txt"/>
    <notice of="LMDB" file="${licenses}/OLDAP-2.8.txt"/>
    <notice of="LZ4" file="${libraries}/LZ4/lib/LICENSE"/>
    <notice of="uthash" file="${libraries}/UTHASH/LICENSE"/>
    <notice of="xxHash" file="${libraries}/XXHASH/LICENSE"/>
    <notice of="sys/queue.h, wasi-libc and musl" file="${root}/tools/packaging/NOTICE.wasi"/>
    <notice of="Chicory ${chicory.version}, by Dylibso and contributors" file="${root}/LICENSE-APACHE"/>
    <checksum file="${out}/node/vxcd.jar" algorithm="SHA-256" property="jar.sha256"/>
    <checksum file="${out}/node/jvm.options" algorithm="SHA-256" property="options.sha256"/>
    <echo file="${out}/node/SHA256SUMS">${jar.sha256}  vxcd.jar&#10;${options.sha256}  jvm.options&#10;</echo>
  </target>
</project>
