// The Odradek process that replaces one of Kafka's in-process servers. It runs on the directories
// that Kafka's test code has formatted.

package suite;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.clients.admin.Admin;

final class Node {
  private static final Map<SharedServer, Node> NODES = new ConcurrentHashMap<>();
  private static final Duration DISCARD_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String UNREPORTED_DIRECTORY = "Could not report a failed log directory";

  final SharedServer shared;
  final KafkaConfig config;

  /** By listener name. A restarted node keeps its ports. */
  final Map<String, Integer> ports = Collections.synchronizedMap(new LinkedHashMap<>());

  final int metricsPort = Ports.next();
  final List<SaslProxy> proxies = new ArrayList<>();
  final MetadataView metadata = new MetadataView(this);
  final QuotaMetrics quotas = new QuotaMetrics(this);

  private final StringBuffer log = new StringBuffer();
  private volatile NodeProcess process;
  private volatile boolean hasCrashed;
  private Admin admin;

  private Node(SharedServer shared) {
    this.shared = shared;
    this.config = shared.brokerConfig();
  }

  /** The broker and the controller of a combined node have the same SharedServer. */
  static Node of(SharedServer shared) {
    return NODES.computeIfAbsent(shared, Node::new);
  }

  static Collection<Node> all() {
    return NODES.values();
  }

  /** Ends the nodes after a test. Only a process that stops its node cleanly can be reused. */
  static void discard(Collection<Node> nodes) {
    var running = nodes.stream().filter(Node::isRunning).toList();
    if (Runner.request.reusesProcesses()) {
      for (boolean isController : List.of(false, true)) {
        var some =
            running.stream().filter(node -> node.hasRole("controller") == isController).toList();
        some.forEach(node -> node.process.beginShutdown());
        some.forEach(node -> node.stop(DISCARD_TIMEOUT));
      }
    }
    running.forEach(node -> node.process.awaitOrKill(Duration.ZERO));
    nodes.forEach(Node::disconnect);
  }

  static void forgetStopped() {
    all().removeIf(node -> !node.isRunning());
  }

  boolean wasStarted() {
    return process != null;
  }

  boolean isRunning() {
    return wasStarted() && process.isRunning();
  }

  boolean isServing() {
    return isRunning() && process.ready.getNow(false);
  }

  boolean hasCrashed() {
    boolean mustExit = Runner.request.methods().contains("testLogDirNotificationTimeout");
    if (mustExit && log.indexOf(UNREPORTED_DIRECTORY) >= 0) return false;
    return hasCrashed || wasStarted() && process.hasCrashed();
  }

  boolean isCombined() {
    return hasRole("broker") && hasRole("controller");
  }

  private boolean hasRole(String role) {
    return config.getList("process.roles").contains(role);
  }

  int firstPort() {
    return ports.values().iterator().next();
  }

  /** Returns when the node serves requests. */
  void start() throws Exception {
    spawn();
    if (process.ready.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) return;
    String lastLine = log.toString().lines().reduce("", (previous, line) -> line);
    throw new IllegalStateException(this + " did not start: " + lastLine);
  }

  private synchronized void spawn() throws Exception {
    if (isRunning()) return;
    hasCrashed = hasCrashed();
    disconnect();
    Path file = Files.createTempFile("node", ".properties");
    try (var out = Files.newOutputStream(file)) {
      NodeSettings.of(this).store(out, null);
    }
    log.append(Files.readString(file));
    process = new NodeProcess(file, hasRole("broker"), log);
  }

  /** Shuts down cleanly. After the timeout it kills the node, and returns false. */
  boolean stop(Duration timeout) {
    if (!wasStarted()) return true;
    process.beginShutdown();
    boolean isClean = process.awaitOrKill(timeout);
    disconnect();
    return isClean;
  }

  private synchronized void disconnect() {
    proxies.forEach(SaslProxy::close);
    proxies.clear();
    if (admin != null) admin.close(Duration.ZERO);
    admin = null;
  }

  /** A client of this node's controller listener. */
  synchronized Admin admin() {
    int port = ports.get(config.controllerListenerNames().get(0));
    if (admin == null) admin = Admin.create(Map.of("bootstrap.controllers", "localhost:" + port));
    return admin;
  }

  /** The body of a page of the metrics listener; empty if the node is down. */
  String get(String path) {
    // The JDK's HTTP clients start threads that Kafka's leak detector reports.
    try (var socket = new Socket("127.0.0.1", metricsPort)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n").getBytes());
      String response = new String(socket.getInputStream().readAllBytes());
      return response.replaceFirst("(?s).*?\r\n\r\n", "");
    } catch (IOException notListening) {
      return "";
    }
  }

  Optional<String> firstError() {
    return log.toString()
        .lines()
        .filter(line -> line.matches(".\"level\":\"(error|fatal)\".*"))
        .filter(line -> !isDiskFailure(line) && !isEmptyTruststore(line))
        .findFirst();
  }

  /** LogDirFailureTest replaces a log directory by a file. */
  private boolean isDiskFailure(String line) {
    return Runner.request.className().endsWith(".LogDirFailureTest")
        && line.matches(".*(ENOTDIR|KAFKA_STORAGE_ERROR|" + UNREPORTED_DIRECTORY + ").*");
  }

  /** These tests rewrite a running broker's truststore in place, and Odradek reloads changes. */
  private static boolean isEmptyTruststore(String line) {
    return Runner.request.className().matches(".*(MultipleListenersWith|DelegationTokenEndToEnd).*")
        && line.matches(".*keeps old TLS material.*ssl.truststore.location.*it is empty.*");
  }

  /** What the node has logged since the last call. */
  String takeLog() {
    String text = log.toString();
    log.delete(0, text.length());
    return text;
  }

  @Override
  public String toString() {
    return "node " + config.nodeId();
  }
}
