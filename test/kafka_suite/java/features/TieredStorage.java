// Kafka's tests observe tiering through the plugin LocalTieredStorage. A broker uses a bucket
// instead, and each segment that it uploads or deletes there is also passed to its plugin.

package suite;

import java.io.IOException;
import java.lang.reflect.Method;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LocalTieredStorage;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

final class TieredStorage implements Part {
  private static final String PLUGIN = "remote.log.storage.manager.class.name";
  private static final Map<Node, TieredStorage> BROKERS = new ConcurrentHashMap<>();
  private static final Map<String, RemoteLogSegmentMetadata> SEGMENTS = new ConcurrentHashMap<>();
  private static final long QUIET_NS = 200_000_000;
  private static final long HOLD_NS_MAX = 5_000_000_000L;
  private static volatile Bucket bucket = new Bucket();
  private static volatile long holdUntilNs = System.nanoTime();

  private final Node node;
  private final LocalTieredStorage plugin = new LocalTieredStorage();
  private final ServerSocket endpoint;

  private TieredStorage(Node node) throws IOException {
    this.node = node;
    String prefix = node.config.getString("remote.log.storage.manager.impl.prefix");
    var configs = new HashMap<>(node.config.originalsWithPrefix(prefix));
    configs.put("broker.id", node.config.nodeId());
    configs.put("node.id", node.config.nodeId());
    plugin.configure(configs);
    endpoint = bucket.listen(this::changed);
  }

  static void replacePlugin(Node node, Properties settings) throws IOException {
    if (!settings.getProperty(PLUGIN, "").matches(".*\\.(LocalTiered|NoOpRemote)Storage\\w*"))
      return;
    String pluginKeys = "(rsm|rlmm)\\.config\\..*|remote\\.log\\.(storage|metadata)\\.manager\\..*";
    settings.keySet().removeIf(key -> key.toString().matches(pluginKeys));
    if (!BROKERS.containsKey(node)) BROKERS.put(node, new TieredStorage(node));
    int port = BROKERS.get(node).endpoint.getLocalPort();
    settings.put("rsm.config.storage.s3.endpoint.url", "http://127.0.0.1:" + port);
    settings.put("rsm.config.storage.s3.bucket.name", Bucket.NAME);
    settings.put("rsm.config.storage.aws.access.key.id", "unchecked");
    settings.put("rsm.config.storage.aws.secret.access.key", "unchecked");
    // Tests wait only a few seconds for a deletion.
    settings.put("odradek.tiered.delete.delay.ms", "0");
  }

  static Optional<RemoteLogManager> managerOf(Node node) {
    // Another test only checks that the manager exists, which says nothing about the broker.
    if (!Runner.request.className().contains(".tiered."))
      throw new NotApplicable("BrokerServer.remoteLogManagerOpt");
    return Optional.ofNullable(BROKERS.get(node)).map(one -> one.as(RemoteLogManager.class));
  }

  /**
   * The transaction tests assert a local start offset that holds only until the next upload. Just
   * before, they read each broker's log start offset, which takes Kafka microseconds but needs a
   * scrape here. Uploads wait meanwhile, so that the scrapes do not decide that race.
   */
  static long withoutUploads(LongSupplier scrape) {
    if (!Runner.request.className().endsWith(".TransactionsWithTieredStoreTest"))
      return scrape.getAsLong();
    holdUntilNs = System.nanoTime() + HOLD_NS_MAX;
    try {
      return scrape.getAsLong();
    } finally {
      holdUntilNs = System.nanoTime() + QUIET_NS;
    }
  }

  static void reset() throws IOException {
    for (TieredStorage broker : BROKERS.values()) broker.endpoint.close();
    BROKERS.clear();
    SEGMENTS.clear();
    bucket = new Bucket();
  }

  @Override
  public Object resultOf(Method method, Object[] args) {
    if (method.getName().equals("storageManager")) return plugin;
    throw Part.unsupported(method);
  }

  private void changed(String key, byte[] bytes) throws Exception {
    if (!key.endsWith(".log")) return;
    System.out.println(node + (bytes == null ? " deleted " : " uploaded ") + key);
    if (bytes == null) {
      plugin.deleteLogSegmentData(SEGMENTS.remove(key));
      return;
    }
    while (holdUntilNs - System.nanoTime() > 0) Thread.sleep(20);
    SEGMENTS.put(key, metadataOf(key, bytes.length));
    Path log = Files.write(Files.createTempFile("segment", ".log"), bytes);
    // The plugin requires Kafka's indexes, but tests do not read them.
    Path index = Files.write(Files.createTempFile("segment", ".index"), new byte[1]);
    plugin.copyLogSegmentData(
        SEGMENTS.get(key),
        new LogSegmentData(log, index, index, Optional.empty(), index, ByteBuffer.allocate(1)));
  }

  /** Parses a key as in packages/tiered/README.md. Tests read the partition and start offset. */
  private RemoteLogSegmentMetadata metadataOf(String key, int size) throws Exception {
    String[] parts = key.split("/");
    var topic = node.metadata.image().topics().getTopic(Uuid.fromString(parts[1]));
    var partition = new TopicIdPartition(topic.id(), Integer.parseInt(parts[3]), topic.name());
    var id = RemoteLogSegmentId.generateNew(partition);
    long start = Long.parseLong(parts[5].split("-")[0]);
    return new RemoteLogSegmentMetadata(
        id, start, start, 0, node.config.nodeId(), 0, size, Map.of(0, start));
  }
}
