// Supplies the RSA keys of TLS tests. Without the optimizing compiler Java takes seconds for each,
// so Node.js generates them, and later tests reuse them. Within a test they differ.

package suite;

import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.List;
import net.bytebuddy.asm.Advice;

public final class KeyPairs {
  private static final String GENERATE =
      """
      const { privateKey } = crypto.generateKeyPairSync("rsa", { modulusLength: 2048 });
      process.stdout.write(privateKey.export({ type: "pkcs8", format: "der" }));
      """;
  private static final List<KeyPair> PAIRS = new ArrayList<>();
  private static int used;

  static synchronized void reset() {
    used = 0;
  }

  public static synchronized KeyPair next() throws Exception {
    if (used == PAIRS.size()) PAIRS.add(generate());
    return PAIRS.get(used++);
  }

  private static KeyPair generate() throws Exception {
    var process = new ProcessBuilder(Runner.request.command().get(0), "-e", GENERATE).start();
    var encoded = new PKCS8EncodedKeySpec(process.getInputStream().readAllBytes());
    var factory = KeyFactory.getInstance("RSA");
    var key = (RSAPrivateCrtKey) factory.generatePrivate(encoded);
    var publicPart = new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent());
    return new KeyPair(factory.generatePublic(publicPart), key);
  }

  @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
  static boolean enter(@Advice.Argument(0) String algorithm) {
    return algorithm.equals("RSA");
  }

  @Advice.OnMethodExit
  static void exit(@Advice.Return(readOnly = false) KeyPair pair) throws Exception {
    if (pair == null) pair = next();
  }
}
