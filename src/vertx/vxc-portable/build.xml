<?xml version="1.0" encoding="UTF-8"?>
<!-- Compiles vxcd to WebAssembly with zig, on any operating system, and collects the files of the portable node. -->
<project xmlns:if="ant:if" xmlns:unless="ant:unless">
  <property environment="env"/>
  <property name="root" location="${vxc.root}"/>
  <property name="out" location="${project.build.directory}"/>
  <property name="libraries" location="${out}/libraries"/>
  <property name="downloads" location="${root}/build/downloads"/>

  <!-- ==== zig ==== -->

  <target name="zig">
    <available property="has.own.zig" file="${root}/build/zig/ziglang/zig"/> <!-- from tools/up -->
    <property name="zig" value="${env.ZIG}" if:set="env.ZIG"/>
    <property name="zig" value="${root}/build/zig/ziglang/zig" if:set="has.own.zig"/>
    <property name="zig" value="zig"/>
    <exec executable="${zig}" searchpath="true" failifexecutionfails="false" outputproperty="zig.env" logError="true">
      <arg value="env"/>
    </exec>
    <fail unless="zig.env" message="Cannot run ${zig}, which compiles the portable node. Put zig in PATH, set ZIG to
its path, or omit the embedded artifacts with -DskipEmbedded. See docs/developers/portable.md."/>
    <loadresource property="zig.libc" encoding="UTF-8">
      <string value="${zig.env}" encoding="UTF-8"/>
      <filterchain>
        <tokenfilter>
          <containsregex pattern=".*lib_dir[^/\\:=]*[:=] &quot;(.*)&quot;.*" replace="\1/libc"/>
          <replacestring from="\\" to="/"/>
        </tokenfilter>
        <striplinebreaks/>
      </filterchain>
    </loadresource>
  </target>

  <!-- ==== libraries ==== -->

  <!-- Downloads an archive unless build/downloads has it, and unpacks it. Its SHA-256 must occur in the file "pins".
       The order of the sources is that of tools/packaging/dependency.cmake. -->
  <macrodef name="library">
    <attribute name="id"/>
    <attribute name="debian"/>
    <attribute name="upstream"/>
    <attribute name="pins" default="${basedir}/sources.sha256"/>
    <attribute name="files"/>
    <sequential>
      <local name="name"/><local name="archive"/><local name="cached"/><local name="url"/><local name="sha256"/>
      <local name="is.url"/><local name="remedy"/>
      <basename property="name" file="@{debian}"/>
      <property name="archive" location="${downloads}/${name}"/>
      <property name="remedy" value="Set the variable VXC_@{id}_SOURCE to the URL or a copy of @{upstream} or of
DEBIAN-MIRROR/pool/main/@{debian}."/>
      <condition property="is.url"><contains string="${env.VXC_@{id}_SOURCE}" substring="://"/></condition>
      <property name="url" value="${env.VXC_@{id}_SOURCE}" if:set="is.url"/>
      <makeurl property="url" file="${env.VXC_@{id}_SOURCE}" if:set="env.VXC_@{id}_SOURCE" unless:set="is.url"/>
      <available property="cached" file="${archive}" unless:set="url"/>
      <property name="url" value="${mirror}/pool/main/@{debian}" if:set="mirror"/>
      <property name="url" value="@{upstream}"/>
      <copy file="${archive}" todir="${libraries}" overwrite="true" quiet="true" if:set="cached"/>
      <get src="${url}" dest="${libraries}/${name}" ignoreerrors="true" unless:set="cached"/>
      <fail message="Cannot download ${name}. ${remedy}">
        <condition><not><available file="${libraries}/${name}"/></not></condition>
      </fail>
      <checksum file="${libraries}/${name}" algorithm="SHA-256" property="sha256"/>
      <fail message="Refusing ${name}: wrong SHA-256 ${sha256}. Delete it if it is in ${downloads}. ${remedy}">
        <condition><not><resourcecontains resource="@{pins}" substring="${sha256}"/></not></condition>
      </fail>
      <untar src="${libraries}/${name}" dest="${libraries}/@{id}" compression="gzip" overwrite="false">
        <patternset includes="@{files}"/>
        <cutdirsmapper dirs="1"/>
      </untar>
      <move file="${libraries}/${name}" todir="${downloads}" unless:set="cached"/>
      <delete file="${libraries}/${name}" quiet="true"/>
    </sequential>
  </macrodef>

  <!-- The native build determines the versions of libraft and LMDB. -->
  <macrodef name="native-version">
    <attribute name="of"/>
    <sequential>
      <property name="@{of}.pins" location="${root}/tools/packaging/lib@{of}/CMakeLists.txt"/>
      <loadfile property="@{of}" srcfile="${@{of}.pins}">
        <filterchain>
          <tokenfilter><containsregex pattern="^set\(@{of}_version (.*)\)" replace="\1"/></tokenfilter>
          <striplinebreaks/>
        </filterchain>
      </loadfile>
    </sequential>
  </macrodef>

  <target name="libraries" depends="zig">
    <mkdir dir="${libraries}"/>
    <property name="mirror" value="${env.VXC_DEBIAN_MIRROR}" if:set="env.VXC_DEBIAN_MIRROR"/>
    <loadresource property="mirror" quiet="true" unless:set="mirror">
      <concat fixlastline="true">
        <fileset dir="/etc/apt" includes="sources.list sources.list.d/debian.sources" erroronmissingdir="false"/>
      </concat>
      <filterchain>
        <tokenfilter><containsregex pattern="^[^#]*?(https?://\S+/debian)/?(\s.*)?$" replace="\1"/></tokenfilter>
        <headfilter lines="1"/>
        <striplinebreaks/>
      </filterchain>
    </loadresource>
    <native-version of="raft"/>
    <native-version of="lmdb"/>
    <library id="RAFT" debian="r/raft/raft_${raft}.orig.tar.gz" pins="${raft.pins}" files="*/include/** */src/*"
             upstream="https://github.com/cowsql/raft/archive/refs/tags/v${raft}.tar.gz"/>
    <library id="LMDB" debian="l/lmdb/lmdb_${lmdb}.orig.tar.gz" pins="${lmdb.pins}" files="*/libraries/liblmdb/*"
             upstream="https://git.openldap.org/openldap/openldap/-/archive/LMDB_${lmdb}/openldap-LMDB_${lmdb}.tar.gz"/>
    <library id="LZ4" debian="l/lz4/lz4_1.10.0.orig.tar.gz" files="*/lib/lz4.? */lib/LICENSE"
             upstream="https://github.com/lz4/lz4/archive/refs/tags/v1.10.0.tar.gz"/>
    <library id="UTHASH" debian="u/uthash/uthash_2.3.0.orig.tar.gz" files="*/src/uthash.h */LICENSE"
             upstream="https://github.com/troydhanson/uthash/archive/refs/tags/v2.3.0.tar.gz"/>
    <library id="XXHASH" debian="x/xxhash/xxhash_0.8.3.orig.tar.gz" files="*/xxhash.h */LICENSE"
             upstream="https://github.com/Cyan4973/xxHash/archive/refs/tags/v0.8.3.tar.gz"/>

    <copy file="${libraries}/RAFT/include/raft.h.in" tofile="${libraries}/RAFT/include/raft.h">
      <filterchain><replacestring from="@enable_v0@" to=""/></filterchain>
    </copy>
    <copy file="${zig.libc}/include/generic-glibc/sys/queue.h" todir="${libraries}/include/sys"/>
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
      <arg line="-std=c11 -Os -g0 -fno-strict-aliasing -D_GNU_SOURCE= -DNDEBUG -D_WASI_EMULATED_GETPID"/>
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
    <loadfile property="raft.sources" srcfile="${raft.pins}">
      <filterchain>
        <tokenfilter>
          <filetokenizer/>
          <containsregex pattern=".*set\(sources ([^)]*)\).*" flags="s" replace="\1"/>
          <replaceregex pattern="\s+" flags="g" replace=" "/>
        </tokenfilter>
      </filterchain>
    </loadfile>
    <mkdir dir="${out}/objects"/>
    <cc dest="${out}/objects" force="true">
      <arg line="-w -c"/><srcfile/><arg value="-o"/><targetfile/>
      <fileset dir="${libraries}/RAFT/src" includes="${raft.sources}"/>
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
    <attribute name="lines" default="-1"/>
    <sequential>
      <concat destfile="${out}/node/THIRD-PARTY-NOTICES" append="true" encoding="UTF-8">
        <header filtering="false">&#10;==== @{of} ====&#10;&#10;</header>
        <file file="@{file}"/>
        <filterchain><headfilter lines="@{lines}"/></filterchain>
      </concat>
    </sequential>
  </macrodef>

  <target name="package" depends="zig">
    <copy todir="${out}/node" overwrite="true">
      <fileset dir="${basedir}" includes="jvm.options vxcd"/>
      <filterchain><fixcrlf eol="lf"/></filterchain>
    </copy>
    <chmod file="${out}/node/vxcd" perm="755"/>
    <copy file="${root}/tools/packaging/NOTICE" tofile="${out}/node/THIRD-PARTY-NOTICES" overwrite="true"/>
    <notice of="libraft: LGPL-3.0" file="${root}/tools/packaging/licenses/LGPL-3.0.txt"/>
    <notice of="libraft: GPL-3.0" file="${root}/tools/packaging/licenses/GPL-3.0.txt"/>
    <notice of="LMDB" file="${root}/tools/packaging/licenses/OLDAP-2.8.txt"/>
    <notice of="LZ4" file="${libraries}/LZ4/lib/LICENSE"/>
    <notice of="uthash" file="${libraries}/UTHASH/LICENSE"/>
    <notice of="xxHash" file="${libraries}/XXHASH/LICENSE"/>
    <notice of="sys/queue.h" file="${libraries}/include/sys/queue.h" lines="30"/>
    <notice of="wasi-libc" file="${zig.libc}/wasi/LICENSE"/>
    <notice of="wasi-libc: MIT" file="${zig.libc}/wasi/LICENSE-MIT"/>
    <notice of="musl, as part of wasi-libc" file="${zig.libc}/musl/COPYRIGHT"/>
    <notice of="Chicory ${chicory.version}, by Dylibso and contributors" file="${zig.libc}/wasi/LICENSE-APACHE"/>
    <checksum file="${out}/node/vxcd.jar" algorithm="SHA-256" property="jar.sha256"/>
    <checksum file="${out}/node/jvm.options" algorithm="SHA-256" property="options.sha256"/>
    <echo file="${out}/node/SHA256SUMS">${jar.sha256}  vxcd.jar&#10;${options.sha256}  jvm.options&#10;</echo>
  </target>
</project>
