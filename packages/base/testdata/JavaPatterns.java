// Records what java.util.regex does with generated patterns. Each output line is JSON:
// [pattern, null] if Java rejects the pattern, else [pattern, replacement, [result, …]], where a
// result is [input, matches, replaceAll, split]; replaceAll is null if Java rejects the replacement.
//
// Needs Java 19 or later, which changed \b. The optional arguments are a seed and a count.
//
//   java packages/base/testdata/JavaPatterns.java > packages/base/testdata/java_patterns.jsonl

import java.util.*;
import java.util.regex.*;
import java.util.stream.*;

public class JavaPatterns {
  static Random random;

  static final String[] LITERALS = words("a a a b b b c A B k s 1 _ - , = ] } & é É ß ſ İ 😀 \\. \\-"
      + " \\/ \\\\ \\t \\n \\r \\e \\a \\cJ \\0141 \\07 \\0400 \\x61 \\x{62} \\x{1F600} \\u0061"
      + " \\uD83D\\uDE00 \\Qa.\\E \\Q1]\\E \\Q\\E \\Q-\\E \\é");
  static final String[] CLASSES = words("\\d \\D \\w \\W \\s \\S \\h \\H \\v \\V \\pL \\PL \\p{Lu}"
      + " \\P{Ll} \\p{Alnum} \\p{Lower} \\P{Upper} \\p{Punct} \\p{Space} \\p{IsLatin} \\p{sc=greek}"
      + " \\p{IsAlphabetic} \\p{IsLowercase} \\p{gc=Nd} \\p{javaLowerCase} \\p{javaWhitespace}");
  static final String[] RANGES = words("a-c A-Z a-z 0-9 à-ÿ +-- \\x41-\\x{62} \\n-\\v \\v-\\r ^ - .");
  static final String[] ANCHORS = words("^ $ \\A \\z \\Z \\b \\B \\R \\1 \\2 \\k<n>");
  static final String[] FLAGS = words("(?i) (?i) (?iu) (?s) (?m) (?d) (?md) (?U) (?iU) (?x) (?-i)");
  static final String[] GROUPS = words("( ( ( ( ( (?: (?: (?<n> (?> (?= (?! (?<= (?<! (?i: (?s-i:");
  static final String[] COUNTS = words("? ? * * + + {2} {0,2} {1,} {1,2} {0} {1}");
  static final String[] NOISE = words("( ) [ ] [^ { } {1 {,2} * + ? | \\ && & - ^ \\Q \\E \\y \\0 \\x"
      + " \\u12 \\c \\p \\p{ \\k \\G \\X (? (?< (?P<n> # [:alpha:] \\8 1 \n");
  static final String[] INPUTS = words("a a a a b b b c A B k K s S 1 _ - , . = ] & é É ß ſ İ ı i"
      + " \u212a α \u0663 \u0301 😀 \u00a0 \u0085 \u2028 \\ \t \013 \n \r \r\n");
  static final String[] REPLACEMENTS = words("$0 $1 $2 $11 $01 ${n} ${x} \\$ \\\\ \\n $ \\ x $& ${1}");

  public static void main(String[] arguments) {
    random = new Random(arguments.length > 0 ? Long.parseLong(arguments[0]) : 7);
    int count = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 2000;
    StringBuilder output = new StringBuilder();
    for (int i = 0; i < count; i++) {
      // Patterns over two letters match often, which exercises backtracking and groups.
      boolean isSmall = i % 2 == 0;
      String pattern = (!isSmall && chance(3) ? pick(FLAGS) : "") + choice(isSmall ? 3 : 1, isSmall);
      if (!isSmall && chance(4)) pattern = damaged(pattern);
      output.append(line(pattern, isSmall)).append('\n');
    }
    System.out.print(output);
  }

  static String choice(int depth, boolean isSmall) {
    String first = repeat(chance(12) ? 0 : 1 + random.nextInt(2), () -> term(depth, isSmall));
    return chance(4) ? first + "|" + choice(depth, isSmall) : first;
  }

  static String term(int depth, boolean isSmall) {
    if (!isSmall && chance(12)) return pick(FLAGS) + (chance(3) ? " " : "");
    String atom;
    if (depth > 0 && chance(isSmall ? 2 : 4)) atom = pick(GROUPS) + choice(depth - 1, isSmall) + ")";
    else if (chance(isSmall ? 12 : 5)) atom = pick(ANCHORS);
    else if (isSmall) atom = pick("a", "b", ".");
    else atom = pick(pick(LITERALS), pick(LITERALS), pick(CLASSES), brackets(2), ".");
    return chance(2) ? atom : atom + pick(COUNTS) + pick("", "", "", "?", "+");
  }

  static String brackets(int depth) {
    String members = repeat(1 + random.nextInt(4), () -> depth > 0 && chance(4)
        ? pick("", "&&") + brackets(depth - 1)
        : (chance(8) ? "&&" : "") + pick(pick(LITERALS), pick(CLASSES), pick(RANGES)));
    return pick("[", "[", "[^") + members + "]";
  }

  static String damaged(String pattern) {
    int at = pattern.offsetByCodePoints(0, random.nextInt((int) pattern.codePoints().count() + 1));
    return pattern.substring(0, at) + (chance(8) ? " " : pick(NOISE)) + pattern.substring(at);
  }

  static String line(String source, boolean isSmall) {
    Pattern pattern;
    try {
      pattern = Pattern.compile(source);
    } catch (PatternSyntaxException error) {
      return "[" + json(source) + ",null]";
    }
    int groups = pattern.matcher("").groupCount();
    String replacement = chance(8)
        ? pick(REPLACEMENTS) + pick(REPLACEMENTS)
        : "<$" + (groups == 0 ? 0 : 1 + random.nextInt(groups)) + ">";
    List<String> results = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      String input = repeat(random.nextInt(7), () -> isSmall ? pick("a", "b") : pick(INPUTS));
      try {
        if (!maySplitPair(pattern, input)) results.add(result(pattern, input, replacement));
      } catch (NullPointerException error) {
        // Java 17 compiles some invalid intersections, and fails when it matches them.
      }
    }
    return "[" + json(source) + "," + json(replacement) + ",[" + String.join(",", results) + "]]";
  }

  /** The one documented difference: Java can look at half of a surrogate pair. */
  static boolean maySplitPair(Pattern pattern, String input) {
    if (!input.contains("😀")) return false;
    return pattern.pattern().matches("(?s).*(\\(\\?<[=!]|\\\\B).*") || pattern.matcher(input).results()
        .anyMatch(one -> one.start() < input.length() && Character.isLowSurrogate(input.charAt(one.start())));
  }

  static String result(Pattern pattern, String input, String replacement) {
    String replaced;
    try {
      replaced = json(pattern.matcher(input).replaceAll(replacement));
    } catch (IllegalArgumentException | IndexOutOfBoundsException error) {
      replaced = "null";
    }
    String split = Stream.of(pattern.split(input)).map(JavaPatterns::json).collect(Collectors.joining(","));
    return "[" + json(input) + "," + pattern.matcher(input).matches() + "," + replaced + ",[" + split + "]]";
  }

  static String json(String text) {
    StringBuilder json = new StringBuilder("\"");
    for (char one : text.toCharArray()) {
      if (one < 32 || one > 126) json.append("\\u").append(HexFormat.of().toHexDigits(one));
      else json.append(one == '"' || one == '\\' ? "\\" : "").append(one);
    }
    return json.append('"').toString();
  }

  static String repeat(int count, java.util.function.Supplier<String> part) {
    return Stream.generate(part).limit(count).collect(Collectors.joining());
  }

  static boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  static String pick(String... options) {
    return options[random.nextInt(options.length)];
  }

  static String[] words(String list) {
    return list.split(" +");
  }
}
