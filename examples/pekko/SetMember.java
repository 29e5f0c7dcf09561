import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ddata.DistributedData;
import org.apache.pekko.cluster.ddata.Key;
import org.apache.pekko.cluster.ddata.ORSet;
import org.apache.pekko.cluster.ddata.ORSetKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.apache.pekko.pattern.Patterns;

/**
 * A small service on Pekko Cluster: members replicate a set of numbers (distributed data). Its HTTP API:
 *
 *   GET  /numbers              the numbers that this member has, as [1,2,3]
 *   POST /numbers/7            adds one; responds once a majority of members has it
 *   POST /numbers/7?at=local   responds once this member has it
 *
 * A member rejects writes until it has joined the cluster, because it would be the majority of a cluster of one.
 */
public class SetMember {
  private static final int PORT = 8559;
  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final Key<ORSet<Integer>> NUMBERS = ORSetKey.create("numbers");

  private static final CoordinatedShutdown.Reason PRACTICE = new CoordinatedShutdown.Reason() {};

  private final DistributedData data;
  private volatile boolean hasJoined;

  private SetMember(ActorSystem system) {
    data = DistributedData.get(system);
    Cluster.get(system).registerOnMemberUp(() -> hasJoined = true);
  }

  public static void main(String[] arguments) throws IOException {
    var config = ConfigFactory.load();
    var system = ActorSystem.create(config.getString("hearsay.system"), config);
    PekkoManagement.get(system).start();
    var member = new SetMember(system);
    var host = config.getString("pekko.remote.artery.canonical.hostname");
    var server = HttpServer.create(new InetSocketAddress(host, PORT), 0);
    // Writes that wait for a majority must not hold up reads.
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/numbers", member::serve);
    server.start();
    // install.sh only needs the classes that are loaded at startup.
    if (config.hasPath("hearsay.practice")) {
      Cluster.get(system).registerOnMemberUp(() -> CoordinatedShutdown.get(system).runAll(PRACTICE));
    }
  }

  private void serve(HttpExchange call) throws IOException {
    try (call) {
      var path = call.getRequestURI().getPath();
      var isLocal = "at=local".equals(call.getRequestURI().getQuery());
      var isWrite = call.getRequestMethod().equals("POST");
      if (isWrite && !hasJoined) {
        send(call, 503, "this member has not joined the cluster yet");
        return;
      }
      var answer = isWrite ? add(Integer.parseInt(path.substring(path.lastIndexOf('/') + 1)), isLocal) : read();
      // An update that timed out may still have reached some members.
      var isDone = answer instanceof Replicator.UpdateSuccess || answer instanceof String;
      send(call, isDone ? 200 : 503, answer instanceof String ? (String) answer : answer.getClass().getSimpleName());
    }
  }

  private static void send(HttpExchange call, int status, String answer) throws IOException {
    var text = answer.getBytes();
    call.sendResponseHeaders(status, text.length);
    call.getResponseBody().write(text);
  }

  private Object add(int number, boolean isLocal) {
    var consistency = isLocal ? Replicator.writeLocal() : new Replicator.WriteMajority(PATIENCE);
    return ask(
        new Replicator.Update<>(
            NUMBERS, ORSet.<Integer>create(), consistency, set -> set.add(data.selfUniqueAddress(), number)));
  }

  private Object read() {
    var answer = ask(new Replicator.Get<>(NUMBERS, Replicator.readLocal()));
    if (answer instanceof Replicator.GetSuccess<?> found) {
      return new TreeSet<>(((ORSet<?>) found.dataValue()).getElements()).toString();
    }
    return answer instanceof Replicator.NotFound ? "[]" : answer;
  }

  private Object ask(Object question) {
    CompletionStage<Object> answer = Patterns.ask(data.replicator(), question, PATIENCE.plusSeconds(1));
    return answer.toCompletableFuture().join();
  }
}
