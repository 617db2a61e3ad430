// Finds the test classes that start a cluster. It searches the names in class files and loads none,
// so it does not need their dependencies.

package suite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.zip.ZipFile;
import net.bytebuddy.jar.asm.ClassReader;

final class Inventory {
  private static final List<String> CLUSTER_ANNOTATIONS =
      List.of("api/ClusterTest;", "api/ClusterTemplate;");
  private static final List<String> TEST_ANNOTATIONS =
      List.of("/Test;", "/ParameterizedTest;", "/RepeatedTest;", "/TestTemplate;", "/TestFactory;");
  private static final List<String> FRAMEWORKS =
      List.of(
          "/QuorumTestHarness",
          "/KafkaClusterTestKit",
          "/EmbeddedKafkaCluster",
          "/EmbeddedConnect");

  private record Type(
      String jar, String parent, boolean isAbstract, boolean hasTests, boolean hasCluster) {}

  private final Map<String, Type> types = new TreeMap<>();

  /** The class names by jar. */
  Map<String, List<String>> clusterClasses() throws IOException {
    for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (path.matches(".*-test(-fixtures)?\\.jar")) read(new File(path));
    }
    Map<String, List<String>> found = new TreeMap<>();
    types.forEach(
        (name, type) -> {
          if (type.isAbstract() || !inherits(type, Type::hasTests)) return;
          if (!inherits(type, Type::hasCluster)) return;
          found.computeIfAbsent(type.jar(), jar -> new ArrayList<>()).add(name.replace('/', '.'));
        });
    return found;
  }

  private boolean inherits(Type type, Predicate<Type> property) {
    return type != null && (property.test(type) || inherits(types.get(type.parent()), property));
  }

  private void read(File jar) throws IOException {
    try (var zip = new ZipFile(jar)) {
      for (var entry : Collections.list(zip.entries())) {
        if (!entry.getName().endsWith(".class")) continue;
        byte[] bytes = zip.getInputStream(entry).readAllBytes();
        var reader = new ClassReader(bytes);
        String names = new String(bytes, 0, reader.header, ISO_8859_1);
        boolean hasClusterTests = CLUSTER_ANNOTATIONS.stream().anyMatch(names::contains);
        types.put(
            reader.getClassName(),
            new Type(
                jar.getName(),
                reader.getSuperName(),
                Modifier.isAbstract(reader.getAccess()),
                hasClusterTests || TEST_ANNOTATIONS.stream().anyMatch(names::contains),
                hasClusterTests || FRAMEWORKS.stream().anyMatch(names::contains)));
      }
    }
  }
}
