// Rewrites Kafka's classes while they load. No class of Kafka may load before `install` returns.

package suite;

import static net.bytebuddy.implementation.bytecode.assign.Assigner.Typing.DYNAMIC;
import static net.bytebuddy.matcher.ElementMatchers.isBridge;
import static net.bytebuddy.matcher.ElementMatchers.isMethod;
import static net.bytebuddy.matcher.ElementMatchers.isPublic;
import static net.bytebuddy.matcher.ElementMatchers.isStatic;
import static net.bytebuddy.matcher.ElementMatchers.nameContains;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;
import static net.bytebuddy.matcher.ElementMatchers.not;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.reflect.Method;
import java.security.ProtectionDomain;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.Implementation;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;

public final class Hooks implements ClassFileTransformer {
  private static final String TEST_KIT = "org.apache.kafka.common.test.";
  private static final String QUOTA_CLIENTS = "kafka.api.QuotaTestClients";

  /** The server methods that only return what the constructor has stored. */
  private static final String[] ACCESSORS = {
    "config",
    "sharedServer",
    "clusterId",
    "time",
    "logContext",
    "logIdent",
    "logger",
    "loggerName",
    "lock",
    "socketServerFirstBoundPortFuture"
  };

  private final Map<String, Supplier<AsmVisitorWrapper>> advice = new HashMap<>();

  static void install() {
    var hooks = new Hooks();
    hooks.adaptTestKit();
    if (Runner.IS_ODRADEK) hooks.replaceServers();
    ByteBuddyAgent.getInstrumentation().addTransformer(hooks);
  }

  private void adaptTestKit() {
    add(
        "org.apache.kafka.server.ServerSocketFactory$KafkaServerSocketFactory",
        Before.class,
        "openServerSocket");
    add("org.apache.kafka.metadata.storage.Formatter", Before.class, "setReleaseVersion", "run");
    add(TEST_KIT + "KafkaClusterTestKit", Before.class, "format", "close");
    add("org.apache.kafka.server.common.MetadataVersion", After.class, "latestTesting");
    add(TEST_KIT + "api.ClusterConfig", After.class, "metadataVersion");
    add(
        TEST_KIT + "junit.ClusterTestExtensions",
        After.class,
        "provideTestTemplateInvocationContexts");
    add(TEST_KIT + "SslManager", LazyKeys.class, "createSslConfig");
    add("org.apache.kafka.test.TestSslUtils", KeyPairs.class, "generateKeyPair");
    add("kafka.server.KafkaConfig", After.class, "unstableApiVersionsEnabled");
    add("kafka.server.QuorumTestHarness$", After.class, "getTestGroupProtocolParametersAll");
  }

  private void replaceServers() {
    ElementMatcher<MethodDescription> internals =
        isMethod()
            .and(isPublic())
            .and(not(isStatic().or(isBridge()).or(nameContains("$")).or(namedOneOf(ACCESSORS))));
    advice.put("kafka.server.BrokerServer", () -> Advice.to(Instead.class).on(internals));
    advice.put("kafka.server.ControllerServer", () -> Advice.to(Instead.class).on(internals));
    add(
        "kafka.server.SharedServer",
        Instead.class,
        "loader",
        "raftManager",
        "snapshotEmitter",
        "controllerServerMetrics");
    add("kafka.integration.KafkaServerTestHarness", Before.class, "tearDown");
    add("org.apache.kafka.server.metrics.KafkaYammerMetrics", After.class, "defaultRegistry");
    add("org.apache.kafka.tiered.storage.specs.FetchCountAndOp", After.class, "count");
    // This step only checks how Kafka partitions __remote_log_metadata, which Odradek lacks.
    add(
        "org.apache.kafka.tiered.storage.actions.ExpectUserTopicMappedToMetadataPartitionsAction",
        AwaitMetadata.class,
        "doExecute");
    add(QUOTA_CLIENTS, Before.class, "verifyProduceThrottle", "verifyConsumeThrottle");
    add("org.apache.kafka.clients.producer.internals.FutureRecordMetadata", After.class, "isDone");
    add(QUOTA_CLIENTS, AwaitMetadata.class, "waitForQuotaUpdate");
    add(
        "kafka.server.DynamicBrokerReconfigurationTest",
        AwaitMetadata.class,
        "waitForConfigOnServer");
    add("org.junit.jupiter.api.AssertEquals", Wording.NotEqual.class, "failNotEqual");
    add("org.junit.Assert", Wording.NotEqualInJUnit4.class, "failNotEquals");
  }

  private void add(String className, Class<?> code, String... methods) {
    advice.merge(
        className,
        () -> Advice.to(code).on(namedOneOf(methods)),
        (first, second) -> () -> new AsmVisitorWrapper.Compound(first.get(), second.get()));
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String path, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
    if (path == null || redefined != null) return null;
    String name = path.replace('/', '.');
    try {
      if (advice.containsKey(name)) return applyAdvice(name, loader);
      boolean isTest = name.contains("kafka.") && name.contains("Test");
      return Runner.IS_ODRADEK && isTest ? TextAssertions.rewrite(bytes) : null;
    } catch (RuntimeException | LinkageError error) {
      // The JVM would load the class unchanged, and tests would pass on Kafka's own server.
      error.printStackTrace(new PrintStream(new FileOutputStream(FileDescriptor.err)));
      Runtime.getRuntime().halt(1);
      throw error;
    }
  }

  private byte[] applyAdvice(String name, ClassLoader loader) {
    var locator = ClassFileLocator.ForClassLoader.of(loader);
    var pool = TypePool.Default.WithLazyResolution.of(locator);
    return new ByteBuddy()
        .with(TypeValidation.DISABLED)
        .with(Implementation.Context.Disabled.Factory.INSTANCE)
        .decorate(pool.describe(name).resolve(), locator)
        .visit(advice.get(name).get())
        .make(pool)
        .getBytes();
  }

  public static final class Before {
    @Advice.OnMethodEnter
    static void enter(
        @Advice.This Object self,
        @Advice.Origin("#m") String name,
        @Advice.AllArguments(readOnly = false, typing = DYNAMIC) Object[] args) {
      args = TestKit.before(self, name, args);
    }
  }

  public static final class After {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Origin("#m") String name,
        @Advice.Return(readOnly = false, typing = DYNAMIC) Object result) {
      result = TestKit.after(name, result);
    }
  }

  /** Replaces a step that reads Kafka's internal state. */
  public static final class AwaitMetadata {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() throws Exception {
      TestKit.awaitMetadata();
      return true;
    }
  }

  public static final class Instead {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static Object[] enter(
        @Advice.This Object self, @Advice.Origin Method method, @Advice.AllArguments Object[] args)
        throws Exception {
      return new Object[] {Facade.callServer(self, method, args)};
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter Object[] value,
        @Advice.Return(readOnly = false, typing = DYNAMIC) Object result) {
      result = value[0];
    }
  }
}
