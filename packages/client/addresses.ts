// Reads addresses as users write them: `host:port,host:port`, or a list.

import { type Address, Fault } from "@odradek/base";
import { wrongArgument } from "./settings.ts";

const DEFAULT_PORT = 9092;

/**
 * Parses `host:port,…` or an array of addresses. `:9092` means localhost, the default port is 9092,
 * and an IPv6 host goes in brackets. Throws Fault "configuration" if an address is malformed or
 * there is none.
 */
export function parseAddresses(given: string | readonly string[]): Address[] {
  const texts: readonly unknown[] = [given].flat();
  if (!texts.every((text) => typeof text === "string")) {
    throw wrongArgument("bootstrap", given, 'a "host:port,…" string or an array of addresses');
  }
  const parts = texts.join(",").split(",").map((part) => part.trim()).filter((part) => part !== "");
  if (parts.length === 0) throw new Fault("configuration", "No bootstrap servers were specified");
  return parts.map(parseAddress);
}

function parseAddress(text: string): Address {
  const match = /^(?:[A-Z_]+:\/\/)?(?:\[([0-9a-fA-F:.%]+)\]|([^\s:[\]]*))(?::(\d+))?$/.exec(text);
  const port = Number(match?.[3] ?? DEFAULT_PORT);
  if (match === null || port < 1 || port > 65535) {
    throw new Fault("configuration", `Invalid address "${text}": expected host:port`);
  }
  const host = match[1] ?? match[2] ?? "";
  return { host: host === "" ? "localhost" : host, port };
}
