#!/bin/sh
# install.sh [DIRECTORY]: downloads Pekko from Maven Central (38 MB), compiles the member, and writes its start script, DIRECTORY/member.
# Needs mvn, and javac and jar of Java 25.
set -e
here=$(cd "$(dirname "$0")" && pwd)
folder=${1:-$HOME/.hearsay/pekko}
mkdir -p "$folder/classes"
folder=$(cd "$folder" && pwd)
mvn -q -B -f "$here/pom.xml" dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$folder/lib"
javac -cp "$folder/lib/*" -d "$folder/classes" "$here/SetMember.java"
jar cf "$folder/lib/set-member.jar" -C "$folder/classes" . -C "$here" application.conf

# A member's arguments are JVM -D properties.
version=$(basename "$folder"/lib/pekko-cluster_*.jar .jar | sed 's/.*-//')
cat > "$folder/member" <<END
#!/bin/sh
[ "\$1" != --version ] || exec echo 'Pekko $version'
exec java -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile='$folder/classes.jsa' -Xlog:disable "\$@" -cp '$folder/lib/*' SetMember
END
chmod +x "$folder/member"

# Run one member on loopback to archive the classes loaded at startup, which halves the cost of later starts.
host=127.0.0.1
rm -f "$folder/classes.jsa"
timeout 120 "$folder/member" -XX:SharedArchiveFile= -XX:ArchiveClassesAtExit="$folder/classes.jsa" -Dhearsay.practice=on \
  -Dhearsay.system=practice -Dpekko.cluster.seed-nodes.0=pekko://practice@$host:17355 \
  -Dpekko.remote.artery.canonical.hostname=$host -Dpekko.management.http.hostname=$host > /dev/null || true
echo "ready: $folder/member"
