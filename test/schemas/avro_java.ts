// Compares validity, printed forms and compatibility of generated pairs with Apache Avro's Java
// library, which Confluent's registry uses.

import { checkCompatibility, InvalidSchema, type ParsedSchema } from "@odradek/schemas";
import { avroPair } from "@odradek/schemas/testing/avro_generator";
import { parsedOrError } from "@odradek/schemas/testing/verdicts";
import { QUICK_JAVA } from "../harness/java/kafka.ts";
import { runCommand } from "../harness/run_command.ts";
import { mavenClasses } from "../harness/java/maven.ts";
import { programPath, type SchemaPeer } from "./peer.ts";

const VERSION = "1.12.1";
const LIBRARY = `org.apache.avro:avro:${VERSION}`;
const INVALID = "invalid";

interface Case {
  readonly seed: number;
  readonly pair: readonly string[];
  /** Both printed forms; then, if both are valid, whether each reads the other. */
  readonly outcome: readonly string[];
}

export const avroJava: SchemaPeer = {
  name: "avro",
  async check({ count, seed }) {
    // A few spare pairs replace those on which Java's parser fails with an internal error.
    const generated = generate(count + Math.ceil(count / 100), seed);
    const input = generated.map(({ pair }) => `${JSON.stringify(pair)}\n`).join("");
    const command = ["-cp", await mavenClasses([LIBRARY]), programPath("AvroVerdicts.java")];
    const lines = (await runCommand("java", [...QUICK_JAVA, ...command], { input })).split("\n");
    const cases = generated
      .map((one, i) => ({ ...one, java: JSON.parse(lines[i] ?? "") as string[] }))
      .filter(({ java }) => !java.includes("no verdict"));
    const differences = cases.flatMap(({ seed, pair, outcome, java }) => {
      const [ours, theirs] = [JSON.stringify(outcome), JSON.stringify(java)];
      return ours === theirs ? [] : [[`seed ${seed}`, ...pair, ours, theirs].join("\n")];
    });
    if (differences.length > 0) {
      const [shortest] = differences.toSorted((a, b) => a.length - b.length);
      throw new Error(
        `${differences.length} pairs differ (ours, then Java's), such as ${shortest}`,
      );
    }
    const total = (word: string): number =>
      cases.flatMap(({ outcome }) => outcome).filter((one) => one === word).length;
    const compared = (total("true") + total("false")) / 2;
    if (compared < count) throw new Error(`Java gave verdicts for only ${compared} pairs`);
    return [
      `${compared} pairs print and compare in both directions as in Avro ${VERSION}`,
      `${total("true")} verdicts are compatible and ${total("false")} incompatible`,
      `both reject ${total(INVALID)} further schemas`,
      `Java's parser failed on ${generated.length - cases.length}`,
    ].join("; ");
  },
};

/** Continues until `count` pairs are valid. */
function generate(count: number, firstSeed: number): Case[] {
  const cases: Case[] = [];
  for (let seed = firstSeed, valid = 0; valid < count; seed++) {
    const pair = avroPair(seed);
    const parsed = pair.map((text) => parsedOrError({ type: "AVRO", text }));
    const outcome = parsed.map((one) => (one instanceof InvalidSchema ? INVALID : one.text));
    if (!outcome.includes(INVALID)) {
      const [first, second] = parsed as [ParsedSchema, ParsedSchema];
      outcome.push(reads(first, second), reads(second, first));
      valid++;
    }
    cases.push({ seed, pair, outcome });
  }
  return cases;
}

function reads(reader: ParsedSchema, schema: ParsedSchema): string {
  const messages = checkCompatibility(reader, [{ version: 1, schema }], { level: "BACKWARD" });
  return String(messages.length === 0);
}
