// What the environment says to a node: keys, and the levels of loggers. Reads a record it is given.

import { javaOptionsIn, keysIn, namesPasswordFile } from "@odradek/base/texts/environment";
import { ignoredOptions } from "./java_properties.ts";
import type { Setting } from "./setting.ts";

export interface EnvironmentReading {
  /** Keys with their texts, in the order of their names. */
  readonly settings: readonly Setting[];
  /** Names of variables that Kafka's scripts hand to Java, and of which something is unknown. */
  readonly javaOptions: readonly string[];
  /** KAFKA_LOG4J_ROOT_LOGLEVEL. */
  readonly rootLevel: Setting | undefined;
  /** KAFKA_LOG4J_LOGGERS: `name=LEVEL,…`. */
  readonly loggers: Setting | undefined;
}

/** `jaasText`: the JAAS file, which gives an effect to the Java properties that it refers to. */
export function readEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
  jaasText = "",
): EnvironmentReading {
  const variable = (name: string): Setting | undefined => {
    const text = environment[name];
    return text === undefined ? undefined : { name, text, origin: `environment ${name}` };
  };
  return {
    settings: keysIn(environment).map(({ variable, name, text }) => ({
      name,
      text,
      origin: `environment ${variable}`,
      ...(namesPasswordFile(variable) && { isPasswordFile: true as const }),
    })),
    javaOptions: javaOptionsIn(environment)
      .flatMap((name) => ignoredOptions(name, environment, jaasText) ?? []),
    rootLevel: variable("KAFKA_LOG4J_ROOT_LOGLEVEL"),
    loggers: variable("KAFKA_LOG4J_LOGGERS"),
  };
}
