// Makes keystores and truststores with OpenSSL 3 and Java 17, and records what Java reads in them.
// Each output line is JSON: the file in Base64, its passwords, and SHA-1 fingerprints of the chain
// of each key and of the certificates that a TrustManager trusts. Where Java cannot read a file,
// `java` is false and the fingerprints are those of what went into it.
//
//   java packages/network/testdata/JavaStores.java > packages/network/testdata/java_stores.jsonl

import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.*;
import java.security.cert.Certificate;
import java.util.*;
import java.util.stream.*;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.*;

public class JavaStores {
  static final String PASSWORD = "changeit";
  static Path folder;
  static KeyStore.PrivateKeyEntry first, second;

  public static void main(String[] arguments) throws Exception {
    // The minimum, which keeps the tests quick.
    System.setProperty("jdk.jceks.iterationCount", "10000");
    folder = Files.createTempDirectory("stores");
    String request = "req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    openssl(request + " -subj /CN=ca -keyout ca.key -out ca.crt -addext basicConstraints=CA:true");
    for (String name : List.of("a", "b")) {
      openssl(request + " -subj /CN=%1$s -keyout %1$s.key -out %1$s.crt -CA ca.crt -CAkey ca.key".formatted(name));
    }
    first = entryOf(export("a", PASSWORD, ""));
    second = entryOf(export("b", PASSWORD, ""));
    fromOpenSsl();
    fromJava();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) Files.delete(file);
    }
    Files.delete(folder);
  }

  static void fromOpenSsl() throws Exception {
    String schemes = "PBE-SHA1-RC2-40 PBE-SHA1-RC2-128 PBE-SHA1-RC4-40 PBE-SHA1-RC4-128 PBE-SHA1-3DES"
        + " PBE-SHA1-2DES PBE-MD5-DES PBE-SHA1-DES PBE-MD5-RC2-64 PBE-SHA1-RC2-64 AES-128-CBC"
        + " AES-192-CBC DES-EDE3-CBC DES-CBC NONE";
    for (String scheme : schemes.split(" ")) {
      print("openssl " + scheme, export("a", PASSWORD, "-keypbe " + scheme + " -certpbe " + scheme), PASSWORD, PASSWORD);
    }
    for (String options : List.of("-legacy", "-nomac", "-nomaciter", "-macalg md5", "-macalg sha512-256",
        "-keypbe CAMELLIA-256-CBC", "-nomac -certpbe PBE-SHA1-RC4-128")) {
      print("openssl " + options, export("a", PASSWORD, options), PASSWORD, PASSWORD);
    }
    for (String password : List.of("", "grün€😀")) {
      String name = password.isEmpty() ? "empty password" : "non-ASCII password";
      print("openssl " + name, export("a", password, ""), password, password);
      print("openssl -legacy " + name, export("a", password, "-legacy"), password, password);
    }
    // OpenSSL 1.0 took each byte of a password for a character.
    String widened = new String("grün".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    print("password as in OpenSSL 1.0", export("a", widened, "-legacy"), "grün", "grün");
    print("BER", ber(export("a", PASSWORD, "-legacy"), false), PASSWORD, PASSWORD);
    print("BER at all levels", ber(export("a", PASSWORD, "-nomac -certpbe PBE-SHA1-RC2-40"), true), PASSWORD, PASSWORD);
  }

  static void fromJava() throws Exception {
    for (String type : List.of("PKCS12", "JKS", "JCEKS")) {
      print(type, store(type, PASSWORD, PASSWORD, "key"), PASSWORD, PASSWORD);
      print(type + " key password", store(type, PASSWORD, "another", "key"), PASSWORD, "another");
      print(type + " empty password", store(type, "", "", "key"), "", "");
      print(type + " two keys", store(type, PASSWORD, PASSWORD, "key second trusted"), PASSWORD, PASSWORD);
      print(type + " truststore", store(type, PASSWORD, PASSWORD, "trusted"), PASSWORD, null);
      if (!type.equals("JKS")) {
        print(type + " secret keys", store(type, PASSWORD, PASSWORD, "secret key trusted"), PASSWORD, PASSWORD);
      }
      if (!type.equals("PKCS12")) {
        print(type + " as truststore without password", store(type, PASSWORD, "another", "key trusted"), null, null);
      }
    }
    print("JKS non-ASCII password", store("JKS", "grün€", "grün€", "key"), "grün€", "grün€");
    print("PKCS12 NUL password", store("PKCS12", "\0", "\0", "trusted", "PBEWithSHA1AndRC2_40", "HmacPBESHA1"), "", null);
    for (String hash : List.of("SHA1", "SHA224", "SHA384", "SHA512")) {
      String scheme = "PBEWithHmac" + hash + "AndAES_128";
      print(scheme, store("PKCS12", PASSWORD, PASSWORD, "key", scheme, "HmacPBE" + hash), PASSWORD, PASSWORD);
    }
    print("HmacPBESHA512/224", store("PKCS12", PASSWORD, PASSWORD, "key", "NONE", "HmacPBESHA512/224"), PASSWORD, PASSWORD);
    print("PKCS12 without password", store("PKCS12", PASSWORD, PASSWORD, "trusted", "NONE", "NONE"), null, null);
  }

  /** `algorithms`: those for certificates and for the MAC. */
  static byte[] store(String type, String password, String keyPassword, String entries, String... algorithms)
      throws Exception {
    System.setProperty("keystore.pkcs12.certProtectionAlgorithm", algorithms.length > 0 ? algorithms[0] : "PBEWithHmacSHA256AndAES_256");
    System.setProperty("keystore.pkcs12.macAlgorithm", algorithms.length > 0 ? algorithms[1] : "HmacPBESHA256");
    KeyStore store = KeyStore.getInstance(type);
    store.load(null, null);
    var protection = new KeyStore.PasswordProtection(keyPassword.toCharArray());
    for (String alias : entries.split(" ")) {
      switch (alias) {
        case "key" -> store.setEntry(alias, first, protection);
        case "second" -> store.setEntry(alias, second, protection);
        case "trusted" -> store.setCertificateEntry(alias, first.getCertificateChain()[1]);
        default -> {
          var secret = new KeyStore.SecretKeyEntry(new SecretKeySpec(new byte[16], "AES"));
          for (String name : List.of("a", "z")) store.setEntry(name, secret, protection);
        }
      }
    }
    var bytes = new ByteArrayOutputStream();
    store.store(bytes, password.toCharArray());
    return bytes.toByteArray();
  }

  static void print(String name, byte[] file, String password, String keyPassword) throws Exception {
    List<String> chains = new ArrayList<>();
    String trusted;
    boolean isRead = true;
    try {
      // The type JKS also reads PKCS12.
      KeyStore store = KeyStore.getInstance(file[0] == (byte) 0xce ? "JCEKS" : "JKS");
      store.load(new ByteArrayInputStream(file), password == null ? null : password.toCharArray());
      for (String alias : Collections.list(store.aliases())) {
        if (keyPassword != null && store.getKey(alias, keyPassword.toCharArray()) instanceof PrivateKey) {
          chains.add(fingerprints(store.getCertificateChain(alias)));
        }
      }
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      trusted = fingerprints(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers());
      if (trusted.equals("[]")) throw new IOException("no entries");
    } catch (IOException | GeneralSecurityException error) {
      isRead = false;
      chains = List.of(fingerprints(first.getCertificateChain()));
      trusted = fingerprints(first.getCertificate());
    }
    System.out.printf("{\"name\":%s,\"java\":%b,\"password\":%s,\"keyPassword\":%s,\"chains\":%s,\"trusted\":%s,\"file\":\"%s\"}%n",
        json(name), isRead, json(password), json(keyPassword), chains, trusted, Base64.getEncoder().encodeToString(file));
  }

  /** Gives constructed elements indefinite lengths, and splits long octet strings into chunks. */
  static byte[] ber(byte[] der, boolean isDeep) throws IOException {
    var output = new ByteArrayOutputStream();
    for (var input = new ByteArrayInputStream(der); input.available() > 0; ) {
      int tag = input.read(), length = input.read();
      if (length > 0x80) length = new java.math.BigInteger(1, input.readNBytes(length - 0x80)).intValue();
      byte[] content = input.readNBytes(length);
      boolean isConstructed = (tag & 0x20) != 0;
      if (!isConstructed && length < 128) {
        output.write(new byte[] {(byte) tag, (byte) length});
        output.write(content);
        continue;
      }
      output.write(new byte[] {(byte) (tag | 0x20), (byte) 0x80});
      if (isConstructed || (isDeep && tag == 4 && content[0] == 0x30)) content = ber(content, isDeep);
      if (isConstructed) output.write(content);
      for (int at = 0; !isConstructed && at < content.length; at += 100) {
        int size = Math.min(100, content.length - at);
        output.write(new byte[] {4, (byte) size});
        output.write(content, at, size);
      }
      output.write(new byte[2]);
    }
    return output.toByteArray();
  }

  static byte[] export(String name, String password, String options) throws Exception {
    Files.writeString(folder.resolve("password"), password + "\n");
    return openssl(("pkcs12 -export -provider default -provider legacy -inkey %1$s.key -in %1$s.crt"
        + " -certfile ca.crt -name key -passout file:password %2$s").formatted(name, options).trim());
  }

  static byte[] openssl(String arguments) throws Exception {
    Process process = new ProcessBuilder(("openssl " + arguments).split(" ")).directory(folder.toFile()).start();
    byte[] output = process.getInputStream().readAllBytes();
    if (process.waitFor() != 0) throw new IOException(new String(process.getErrorStream().readAllBytes()));
    return output;
  }

  static KeyStore.PrivateKeyEntry entryOf(byte[] file) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(new ByteArrayInputStream(file), PASSWORD.toCharArray());
    var key = (PrivateKey) store.getKey("key", PASSWORD.toCharArray());
    return new KeyStore.PrivateKeyEntry(key, store.getCertificateChain("key"));
  }

  static String fingerprints(Certificate... certificates) throws GeneralSecurityException {
    List<String> all = new ArrayList<>();
    for (Certificate one : certificates) {
      all.add(json(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(one.getEncoded()))));
    }
    return all.toString();
  }

  static String json(String text) {
    if (text == null) return "null";
    return text.chars().mapToObj(one -> one > 126 ? "\\u%04x".formatted(one) : Character.toString(one))
        .collect(Collectors.joining("", "\"", "\""));
  }
}
