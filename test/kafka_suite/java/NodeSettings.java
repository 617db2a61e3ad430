// Converts the configuration of an in-process server to the properties file of a process.

package suite;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import scala.jdk.javaapi.CollectionConverters;

final class NodeSettings {
  static Properties of(Node node) throws Exception {
    var settings = new Properties();
    node.config
        .originals()
        .forEach(
            (key, value) -> {
              if (value != null) settings.put(key, format(value));
            });
    assignPorts(node, settings);
    Principals.replaceBuilder(node, settings);
    replaceAuthorizer(settings);
    // This exporter does nothing. Kafka needs one to serve the telemetry APIs.
    settings.remove(
        "metric.reporters", "org.apache.kafka.clients.admin.ClientTelemetryTest$TelemetryExporter");
    TieredStorage.replacePlugin(node, settings);
    for (String key : settings.stringPropertyNames()) rejectPlugins(key, settings.getProperty(key));
    // The default is a directory that all nodes would share.
    if (!settings.containsKey("log.dir"))
      settings.putIfAbsent("log.dirs", node.config.metadataLogDir());
    settings.put("odradek.metrics.listener", "127.0.0.1:" + node.metricsPort);
    settings.put("odradek.console.listener", "");
    return settings;
  }

  /** Replaces port 0, because the test cannot read a bound port from another process. */
  private static void assignPorts(Node node, Properties settings) throws IOException {
    List<String> listeners = new ArrayList<>();
    for (Endpoint endpoint : CollectionConverters.asJava(node.config.listeners())) {
      String name = endpoint.listener();
      var address =
          new InetSocketAddress("localhost", node.ports.getOrDefault(name, endpoint.port()));
      // The test kit binds some ports in advance; closing its socket frees the port.
      try (var channel = node.shared.socketFactory().openServerSocket(name, address, 1, -1)) {
        int port = channel.socket().getLocalPort();
        node.ports.put(name, port);
        listeners.add(name + "://localhost:" + port);
        settings.computeIfPresent(
            "advertised.listeners",
            (key, value) ->
                format(value).replaceAll("(?i)\\b(" + name + "://[^:,]*):0\\b", "$1:" + port));
      }
    }
    settings.put("listeners", format(listeners));
    if (settings.getProperty("controller.quorum.voters", "").endsWith(":0")) {
      var self = Map.of(node.config.nodeId(), new InetSocketAddress(node.firstPort()));
      List<String> voters = new ArrayList<>();
      node.shared
          .controllerQuorumVotersFuture()
          .getNow(self)
          .forEach((id, address) -> voters.add(id + "@localhost:" + address.getPort()));
      settings.put("controller.quorum.voters", format(voters));
    }
  }

  /** SslAdminIntegrationTest subclasses the standard authorizer, but few of its tests use that. */
  private static void replaceAuthorizer(Properties settings) {
    if (Runner.request.methods().get(0).matches("(?i).*synchronousAuthorizer.*")) return;
    settings.replace(
        "authorizer.class.name",
        "kafka.api.SslAdminIntegrationTest$TestableStandardAuthorizer",
        StandardAuthorizer.class.getName());
  }

  private static String format(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof Collection<?> list)
      return list.stream().map(NodeSettings::format).collect(Collectors.joining(","));
    return value.toString();
  }

  /** A class from a test jar is a plugin. Odradek understands the names of Kafka's own classes. */
  private static void rejectPlugins(String key, String value) {
    if (key.equals("remote.log.storage.manager.class.name"))
      throw new NotApplicable("a Java plugin in " + key);
    for (String name : value.split(",")) {
      if (!name.contains("kafka.")) continue;
      URL source = ClassLoader.getSystemResource(name.trim().replace('.', '/') + ".class");
      if (source != null && source.getPath().matches(".*-test(-fixtures)?\\.jar!.*")) {
        throw new NotApplicable("a Java plugin in " + key);
      }
    }
  }
}
