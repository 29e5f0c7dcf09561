#!/bin/sh
# install.sh [DIRECTORY] [VERSION]: downloads Cassandra from Maven Central (67 MB) and writes its start script, DIRECTORY/member.
# install.sh --agent: downloads only Jolokia (0.7 MB), which is needed with an image that already has Cassandra.
# Needs mvn, and Java 17 in JAVA_HOME or on the PATH, since Cassandra 5.0 runs on no later version.
set -e
here=$(cd "$(dirname "$0")" && pwd)
if [ "$1" = --agent ]; then
  agents=$HOME/.hearsay/cassandra/agents
  version=$(sed -n 's/.*<jolokia.version>\(.*\)<.*/\1/p' "$here/pom.xml")
  mvn -q -B dependency:copy -Dartifact="org.jolokia:jolokia-agent-jvm:$version:jar:javaagent" -DoutputDirectory="$agents"
  mv "$agents/jolokia-agent-jvm-$version-javaagent.jar" "$agents/jolokia.jar"
  echo "ready: $agents/jolokia.jar"
  exit
fi
folder=${1:-$HOME/.hearsay/cassandra}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
mkdir -p "$folder/agents"
folder=$(cd "$folder" && pwd)
mvn -q -B -f "$here/pom.xml" dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$folder/lib" \
  ${2:+-Dcassandra.version="$2"}
mv "$folder"/lib/jolokia-agent-jvm-*.jar "$folder/agents/jolokia.jar"
cp "$folder"/lib/jamm-*.jar "$folder/agents/jamm.jar"
cp "$here/logback.xml" "$here/jvm.options" "$folder/"

# A member runs in a directory with its cassandra.yaml and jolokia.properties. Its arguments are JVM -D properties.
version=$(basename "$folder"/lib/cassandra-all-*.jar .jar | sed 's/.*-//')
cat > "$folder/member" <<END
#!/bin/sh
[ "\$1" != --version ] || exec echo 'Cassandra $version'
exec '$java' @'$folder/jvm.options' -XX:+UnlockDiagnosticVMOptions -XX:+AllowArchivingWithJavaAgent -XX:SharedArchiveFile='$folder/classes.jsa' \\
  -Xlog:disable -Dlogback.configurationFile='file://$folder/logback.xml' -Dcassandra.config="file://\$PWD/cassandra.yaml" \\
  -Dcassandra.storagedir="\$PWD/data" -javaagent:'$folder/agents/jamm.jar' \\
  -javaagent:'$folder/agents/jolokia.jar=config=jolokia.properties' "\$@" -cp '$folder/lib/*' org.apache.cassandra.service.CassandraDaemon
END
chmod +x "$folder/member"

# Run one member on loopback to archive the classes loaded at startup, which makes later starts cheaper.
home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
cd "$home"
printf 'host=127.0.0.1\nport=8778\ndiscoveryEnabled=false\n' > jolokia.properties
cat > cassandra.yaml <<END
cluster_name: practice
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
commitlog_sync: periodic
commitlog_sync_period_in_ms: 10000
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
start_native_transport: true
endpoint_snitch: SimpleSnitch
auto_bootstrap: false
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "127.0.0.1"}]}]
END
rm -f "$folder/classes.jsa"
"$folder/member" -XX:SharedArchiveFile= -XX:ArchiveClassesAtExit="$folder/classes.jsa" -Dcassandra.skip_wait_for_gossip_to_settle=0 \
  -Dcassandra.ring_delay_ms=1000 > log 2>&1 &
practice=$!
seconds=0
while kill -0 $practice 2> /dev/null && ! grep -q 'Startup complete' log && [ $seconds -lt 300 ]; do
  sleep 1
  seconds=$((seconds + 1))
done
kill $practice 2> /dev/null || true
wait $practice || true
if ! grep -q 'Startup complete' log; then
  why=$(grep -m 1 -E 'ERROR|^Error|^Unrecognized|^Exception' log | cut -c 1-300)
  echo "Cassandra $version does not start with $("$java" -version 2>&1 | head -n 1): ${why:-no reason in its log}; set JAVA_HOME to Java 17, which runs 4.0, 4.1 and 5.0" >&2
  exit 1
fi
echo "ready: $folder/member"
