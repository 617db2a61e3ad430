// The JVM's entry point. It answers each line of JSON from ../jvm.ts with one line of JSON.

package suite;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

public final class Runner {
  /** False in a control run, in which the tests start Kafka's own servers. */
  static final boolean IS_ODRADEK = System.getProperty("suite.broker").equals("odradek");

  /** The request in progress. */
  static volatile Request request;

  /** See `RunRequest` in ../jvm.ts. A request without a class or methods lists these. */
  public record Request(
      String className,
      List<String> methods,
      String layout,
      boolean isQuick,
      boolean reusesProcesses,
      List<String> command,
      String logPrefix) {}

  public static void main(String[] args) throws IOException {
    PrintStream responses = System.out;
    PrintStream errors = System.err;
    var requests = new BufferedReader(new InputStreamReader(System.in));
    var json = new ObjectMapper();
    Hooks.install();
    Recorder.captureOutput();
    try {
      for (String line; (line = requests.readLine()) != null; ) {
        request = json.readValue(line, Request.class);
        responses.println(json.writeValueAsString(respond()));
      }
    } catch (Throwable error) {
      error.printStackTrace(errors);
      Runtime.getRuntime().halt(1);
    }
    // Threads that tests have leaked would keep the JVM alive.
    Runtime.getRuntime().halt(0);
  }

  private static Object respond() throws Exception {
    if (request.className() == null) return new Inventory().clusterClasses();
    Class<?> type = Class.forName(request.className(), false, Runner.class.getClassLoader());
    return request.methods() == null ? list(type) : run(type);
  }

  private static Map<String, Object> list(Class<?> type) {
    var names = testMethods(type).stream().map(Method::getName).distinct().sorted().toList();
    // Such a class starts its cluster once, and cannot start it again in the same JVM.
    boolean sharesCluster =
        !ReflectionSupport.findFields(
                type,
                field ->
                    Modifier.isStatic(field.getModifiers())
                        && field.getType().getSimpleName().equals("EmbeddedKafkaCluster"),
                HierarchyTraversalMode.TOP_DOWN)
            .isEmpty();
    return Map.of("methods", names, "sharesCluster", sharesCluster);
  }

  private static List<Method> testMethods(Class<?> type) {
    return AnnotationSupport.findAnnotatedMethods(
        type, Testable.class, HierarchyTraversalMode.TOP_DOWN);
  }

  private static Map<String, Object> run(Class<?> type) throws IOException {
    var selectors =
        testMethods(type).stream()
            .filter(method -> request.methods().contains(method.getName()))
            .map(method -> DiscoverySelectors.selectMethod(type, method))
            .toList();
    var discovery =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selectors)
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            // Kafka's Scala tests parse their parameters from the display name.
            .configurationParameter(
                "junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
            .configurationParameter("junit.jupiter.execution.timeout.default", "300 s");
    // Kafka's own discovery filter would drop the tests that are marked as flaky.
    var config = LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false);
    var recorder = new Recorder();
    Variants.reset();
    LauncherFactory.create(config.build()).execute(discovery.build(), recorder);
    Node.discard(Node.all());
    Node.forgetStopped();
    TieredStorage.reset();
    return Map.of(
        "tests",
        recorder.results,
        "omitsVariants",
        Variants.hasOmitted,
        "hasDedicatedLayout",
        Variants.hasDedicatedLayout,
        "leakedThreads",
        leakedThreads());
  }

  private static long leakedThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread ->
                thread.getName().matches("(?i).*(admin|producer|consumer|heartbeat|stream).*"))
        .count();
  }
}
