// What tests may call on a server and its parts: they can start and stop it, and read state that is
// visible from outside the process. Any other call makes the test not applicable.

package suite;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.File;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.SharedServer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.ConfigRepository;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.common.KRaftVersion;
import org.junit.platform.commons.support.ReflectionSupport;

public record Facade(Node node) implements Part {
  /** As in ../results.ts. */
  private static final String ONE_ROLE = "stops one role of a combined node";

  /** The methods that return a part of the server, whose own methods also arrive here. */
  private static final Set<String> PARTS =
      Set.of(
          "socketServer",
          "metadataCache",
          "dataPlaneRequestProcessor",
          "replicaManager",
          "logManager",
          "groupCoordinator",
          "controller",
          "raftManager",
          "raftLog",
          "client",
          "loader",
          "lifecycleManager",
          "logDirFailureChannel",
          "tokenCache",
          "registrationsPublisher");

  public static Object callServer(Object server, Method method, Object[] args) throws Exception {
    Node node = Node.of(sharedServerOf(server));
    switch (method.getName()) {
      case "startup" -> {
        node.start();
        if (server instanceof ControllerServer controller)
          controller.socketServerFirstBoundPortFuture().complete(node.firstPort());
      }
      case "shutdown" -> {
        if (node.isCombined() && node.isRunning()) throw new NotApplicable(ONE_ROLE);
        // Kafka's timeout covers only the controlled shutdown, not closing the logs.
        if (args.length == 1) node.stop(((Duration) args[0]).plusSeconds(5));
        else if (!node.stop(Duration.ofMinutes(2))) throw new AssertionError(node + " hangs");
      }
      case "awaitShutdown" -> {
        while (node.isRunning()) Thread.sleep(50);
      }
      default -> {
        return new Facade(node).call(method, args);
      }
    }
    return null;
  }

  private static SharedServer sharedServerOf(Object server) {
    if (server instanceof BrokerServer broker) return broker.sharedServer();
    if (server instanceof ControllerServer controller) return controller.sharedServer();
    return (SharedServer) server;
  }

  @Override
  public Object resultOf(Method method, Object[] args) throws Exception {
    if (ConfigRepository.class.isAssignableFrom(method.getDeclaringClass())) {
      var cache = new KRaftMetadataCache(node.config.nodeId(), () -> KRaftVersion.KRAFT_VERSION_0);
      cache.setImage(image());
      return ReflectionSupport.invokeMethod(method, cache, args);
    }
    // As in Kafka, a stopped server has no loader, so tests do not wait for its metadata.
    if (method.getName().equals("loader") && !node.isRunning()) return null;
    if (PARTS.contains(method.getName())) return as(method.getReturnType());
    return switch (method.getName()) {
      case "config" -> node.config;
      case "brokerId" -> node.config.nodeId();
      case "boundPort" -> node.ports.get(((ListenerName) args[0]).value());
      case "isShutdown" -> !node.isRunning();
      case "brokerState" -> brokerState();
      // `startup` returns only after the broker is unfenced.
      case "initialUnfenceFuture" -> completedFuture(null);
      case "groupMetadataTopicConfigs" -> offsetsTopicConfigs();
      case "remoteLogManagerOpt" -> TieredStorage.managerOf(node);
      case "authorizerPlugin" -> AuthorizerFacade.pluginOf(node);

      case "metrics" -> ServerMetrics.of(node);
      case "isActive" -> isActiveController();
      case "leaderAndEpoch" -> quorumLeader();

      case "endOffset" -> new LogOffsetMetadata(node.metadata.log().endOffset());
      case "lastAppliedOffset" -> image().offset();
      case "brokerEpoch" -> image().cluster().broker(node.config.nodeId()).epoch();
      case "controllers" -> image().cluster().controllers();
      case "tokens" ->
          image().delegationTokens().tokens().values().stream()
              .map(token -> token.tokenInformation())
              .toList();
      case "credentialProvider" -> scramCredentials();
      case "isConsumerGroupProtocolEnabled" -> isConsumerProtocolEnabled();
      case "waitForReadyBrokers" -> awaitBrokers((int) args[0]);
      case "findAllTopicIds" -> topicIds(id -> id);
      case "findTopicIds" -> topicIds(ResultOrError::of);

      case "liveLogDirs" -> node.config.logDirs().stream().map(File::new).toList();
      case "checkpointHighWatermarks" -> {
        node.get("/checkpoint");
        yield null;
      }
      case "isLogDirOnline" -> !isOffline((String) args[0]);
      case "hasOfflineLogDir" -> isOffline((String) args[0]);
      case "onlinePartition" -> replica(args).partition();
      case "getPartition" -> replica(args).hostedPartition();
      case "getPartitionOrException" -> replica(args).partition().orElseThrow();
      case "getLog$default$2" -> false;
      case "getLog", "localLog" -> replica(args).log();
      case "localLogOrException" -> replica(args).log().orElseThrow();
      default -> throw Part.unsupported(method);
    };
  }

  private MetadataImage image() throws Exception {
    return node.metadata.image();
  }

  private ReplicaFacade replica(Object[] args) {
    if (args.length == 2 && (boolean) args[1]) throw new NotApplicable("a future replica's log");
    if (Runner.request.methods().get(0).endsWith("LogRoll")) {
      // LogDirFailureTest would first destroy a directory, and the shutdown would then fail.
      throw new NotApplicable("UnifiedLog.roll");
    }
    return new ReplicaFacade(node, (TopicPartition) args[0]);
  }

  private boolean isOffline(String logDir) {
    return node.get("/offline").lines().anyMatch(logDir::equals);
  }

  private int metric(String name) {
    return (int) ServerMetrics.read(node, name).orElse(-1);
  }

  /** Kafka's broker remains in SHUTTING_DOWN after it has stopped. */
  private BrokerState brokerState() {
    if (node.isRunning()) return node.isServing() ? BrokerState.RUNNING : BrokerState.STARTING;
    return node.wasStarted() ? BrokerState.SHUTTING_DOWN : BrokerState.NOT_RUNNING;
  }

  private boolean isActiveController() {
    // Tests call this before every ACL change, and a scrape is expensive.
    if (node.config.quorumConfig().voters().size() == 1) return node.isServing();
    return metric("kafka_controller_kafkacontroller_activecontrollercount") == 1;
  }

  private LeaderAndEpoch quorumLeader() {
    int id = metric("kafka_server_raftmetrics_current_leader");
    int epoch = metric("kafka_server_raftmetrics_current_epoch");
    return new LeaderAndEpoch(id < 0 ? OptionalInt.empty() : OptionalInt.of(id), epoch);
  }

  /** Tests create the offsets topic themselves, with these configs. */
  private Properties offsetsTopicConfigs() {
    if (Runner.request.methods().contains("testCannotSendToInternalTopic")) {
      // It starts to create the topic, then waits until the topic is absent.
      throw new NotApplicable("reading a broker's memory before a request in flight arrives");
    }
    var configs = new Properties();
    configs.put("cleanup.policy", "compact");
    configs.put("compression.type", "producer");
    configs.put("segment.bytes", node.config.getInt("offsets.topic.segment.bytes").toString());
    return configs;
  }

  private CredentialProvider scramCredentials() throws Exception {
    var provider = new CredentialProvider(ScramMechanism.mechanismNames(), null);
    image()
        .scram()
        .mechanisms()
        .forEach(
            (mechanism, users) ->
                users.forEach(
                    (user, data) ->
                        provider.updateCredential(mechanism, user, data.toCredential())));
    return provider;
  }

  private boolean isConsumerProtocolEnabled() throws Exception {
    return node.config.getList("group.coordinator.rebalance.protocols").contains("consumer")
        && image().features().finalizedVersions().getOrDefault("group.version", (short) 0) > 0;
  }

  private CompletableFuture<?> awaitBrokers(int count) throws Exception {
    while (image().cluster().brokers().values().stream().filter(one -> !one.fenced()).count()
        < count) Thread.sleep(100);
    return completedFuture(null);
  }

  private CompletableFuture<?> topicIds(Function<Uuid, Object> wrap) throws Exception {
    Map<String, Object> ids = new HashMap<>();
    image().topics().topicsByName().forEach((name, topic) -> ids.put(name, wrap.apply(topic.id())));
    return completedFuture(ids);
  }
}
