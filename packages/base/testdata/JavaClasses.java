// Records which characters Java's named classes and case-insensitive flags match. Each output line
// is JSON: [pattern, bits in hex], with a 1 for each matching character of the first line.
//
//   java packages/base/testdata/JavaClasses.java > packages/base/testdata/java_classes.jsonl

import java.util.regex.Pattern;
import java.util.stream.*;

public class JavaClasses {
  /** Each general category, and the characters that Java treats specially. */
  static final int[] SAMPLE = IntStream.concat(IntStream.range(0, 128), IntStream.of(
      0x85, 0x9f, 0xa0, 0xa3, 0xaa, 0xab, 0xad, 0xb2, 0xb5, 0xb7, 0xbb, 0xc5, 0xdf, 0xe5, 0xff, 0x130,
      0x131, 0x178, 0x17f, 0x1c4, 0x1c5, 0x1c6, 0x2b0, 0x301, 0x345, 0x378, 0x39c, 0x3a3, 0x3bc,
      0x3c2, 0x3c3, 0x416, 0x436, 0x488, 0x5d0, 0x663, 0x903, 0x1680, 0x180e, 0x1e9e, 0x1f80, 0x1f88,
      0x2003, 0x2007, 0x200b, 0x200d, 0x2028, 0x2029, 0x202f, 0x203f, 0x2118, 0x212a, 0x212b, 0x2160,
      0x2170, 0x24b6, 0x2e2f, 0x3000, 0x4e00, 0xe000, 0xfdd0, 0xfeff, 0xff21, 0xff47, 0x10400,
      0x10428, 0x1f600)).toArray();

  static final String NAMES = "ASCII Alnum Alpha Blank Cntrl Digit Graph Lower Print Punct Space"
      + " Upper XDigit L1 LD all L LC Ll Lm Lo Lt Lu M Mc Me Mn N Nd Nl No P Pc Pd Pe Pf Pi Po Ps S Sc"
      + " Sk Sm So Z Zl Zp Zs C Cc Cf Cn Co Cs javaAlphabetic javaDefined javaDigit javaISOControl"
      + " javaIdentifierIgnorable javaIdeographic javaJavaIdentifierPart javaJavaIdentifierStart"
      + " javaLetter javaLetterOrDigit javaLowerCase javaMirrored javaSpaceChar javaTitleCase"
      + " javaUnicodeIdentifierPart javaUnicodeIdentifierStart javaUpperCase javaWhitespace"
      + " IsAlphabetic IsAssigned IsControl IsHexDigit IsHex_Digit IsIdeographic IsJoinControl"
      + " IsJoin_Control IsLetter IsLowercase IsNoncharacterCodePoint IsNoncharacter_Code_Point"
      + " IsPunctuation IsTitlecase IsUppercase IsWhiteSpace IsWhite_Space IsWord IsAlnum IsLower"
      + " IsASCII IsL IsLu IsLatin IsGREEK IsHan IsCommon sc=Cyrl script=hebrew gc=Lu gc=Alpha";
  static final String OTHERS = ". \\d \\h \\s \\v \\w \\W \\R .\\b k s i I \\xb5 \\xdf \\xe5 \\xff"
      + " \\x{130} \\x{131} \\x{1c5} \\x{3c2} \\x{1e9e} \\x{1f80} \\x{10400} [k] [\\xdf] [\\xb5] [^i]"
      + " [a-z] [A-Z] [^K-k] [\\xc0-\\xde] [\\x{391}-\\x{3a9}] [\\x{1f88}-\\x{1f8f}]";

  public static void main(String[] arguments) {
    System.out.println(java.util.Arrays.toString(SAMPLE));
    Stream<String> properties = Stream.of(NAMES.split(" ")).map(name -> "\\p{" + name + "}");
    for (String one : Stream.concat(properties, Stream.of(OTHERS.split(" "))).toList()) {
      for (String flags : new String[] {"", "(?i)", "(?U)", "(?iU)"}) {
        Pattern pattern = Pattern.compile(flags + one);
        String bits = IntStream.of(SAMPLE)
            .mapToObj(code -> pattern.matcher(Character.toString(code)).matches() ? "1" : "0")
            .collect(Collectors.joining());
        String hex = new java.math.BigInteger(bits, 2).toString(16);
        System.out.println("[\"" + (flags + one).replace("\\", "\\\\") + "\",\"" + hex + "\"]");
      }
    }
  }
}
