// Kafka's test kit generates RSA keys for every cluster. This defers that until they are read.

package suite;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import net.bytebuddy.asm.Advice;
import org.junit.platform.commons.support.ReflectionSupport;

public final class LazyKeys extends AbstractMap<String, Object> {
  public static volatile boolean isGenerating;

  /** An SslManager, which Kafka 4.3 lacks. */
  private final Object generator;

  private Map<String, Object> config;

  public LazyKeys(Object generator) {
    this.generator = generator;
  }

  @Override
  @SuppressWarnings("unchecked")
  public Set<Entry<String, Object>> entrySet() {
    if (config == null) {
      var create = ReflectionSupport.findMethod(generator.getClass(), "createSslConfig");
      isGenerating = true;
      config =
          (Map<String, Object>) ReflectionSupport.invokeMethod(create.orElseThrow(), generator);
      isGenerating = false;
    }
    return config.entrySet();
  }

  @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
  static boolean enter() {
    return !isGenerating;
  }

  @Advice.OnMethodExit
  static void exit(
      @Advice.This Object self, @Advice.Return(readOnly = false) Map<String, Object> result) {
    if (result == null) result = new LazyKeys(self);
  }
}
