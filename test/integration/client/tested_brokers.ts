// Where the brokers are against which the client's integration tests run: the test runner
// says it in a variable.

/** Brokers that also listen for TLS with passwords. */
export interface TestedBrokers {
  readonly address: string;
  readonly secure: {
    readonly address: string;
    /** Path of who signed its certificate. */
    readonly ca: string;
    readonly sasl: {
      readonly mechanisms: readonly ("PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512")[];
      readonly username: string;
      readonly password: string;
    };
  };
}

const VARIABLE = "ODRADEK_TESTED_BROKERS";

export function testedBrokers(): TestedBrokers {
  const value = process.env[VARIABLE];
  if (value !== undefined) return JSON.parse(value) as TestedBrokers;
  const remedy = "run client_test.ts or scripts/run.ts client-runtimes";
  throw new Error(`${VARIABLE} names no brokers: ${remedy}`);
}

/** The variable for processes that run the tests. */
export function environmentOf({ address, secure }: TestedBrokers): Record<string, string> {
  return { [VARIABLE]: JSON.stringify({ address, secure }) };
}
