// What a failure is told as: one line, with what to do where that is known.

import { Fault, reason } from "@odradek/base";
import { BrokerRefused } from "@odradek/client/refused";
import { Unsupported } from "@odradek/protocol/schema/codec";
import { paintHead } from "./looks.ts";
import type { Lines } from "./printable.ts";
import type { Terminal } from "./terminal.ts";

export function failureText(error: unknown): string {
  if (error instanceof Unsupported) return `Cannot encode the request: ${error.message}`;
  if (!(error instanceof Fault || error instanceof BrokerRefused)) return reason(error);
  const hint = hintOf(error);
  const text = oneLine(error.message);
  return (hint === "" ? text : text.replace(/\.$/, "")) + hint;
}

/** Of TLS: the network does not know by which properties a command was told how to connect. */
const TLS_HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /requires TLS, but the client uses plaintext$/,
    "; set security.protocol to SSL or SASL_SSL in the --command-config file",
  ],
  [
    /server's certificate is not trusted \((?!CERT_)/,
    "; set ssl.truststore.location to the certificate of the CA that signed it",
  ],
];

/** What to do, for failures whose message does not say it. */
function hintOf(error: Fault | BrokerRefused): string {
  if (!(error instanceof BrokerRefused)) {
    return TLS_HINTS.find(([problem]) => problem.test(error.message))?.[1] ?? "";
  }
  // Brokers do not tell a client which right it lacks.
  if (/^(TOPIC|GROUP|CLUSTER|TRANSACTIONAL_ID)_AUTHORIZATION_FAILED$/.test(error.error)) {
    return "; the node's log shows which permission is missing; grant it with `odradek acls add`";
  }
  if (error.error === "NOT_CONTROLLER" && !error.message.includes("no active controller")) {
    return ": there is no active controller; check that a majority of the controllers is running";
  }
  if (error.error !== "MISMATCHED_ENDPOINT_TYPE") return "";
  const isBroker = error.message.endsWith("not a controller");
  return isBroker
    ? ": connect to it with --bootstrap-server"
    : ": --bootstrap-server requires a broker address";
}

/**
 * A failure among the results, where Kafka's tools show it. With --json those are a document for a
 * program: the failure is for whoever runs it.
 */
export function showFailure(terminal: Terminal, lines: Lines, isJson = false): void {
  if (isJson) terminal.remark([lines].flat().filter((line) => line !== ""), "bad");
  else terminal.print(paintHead(terminal.paint, "bad", lines));
}

export function oneLine(text: string): string {
  return text.trim().replaceAll(/\s*\n\s*/g, " ");
}
