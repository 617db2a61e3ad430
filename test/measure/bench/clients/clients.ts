// The clients that are measured, ours first.

import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { reason } from "@odradek/base";
import { type Driver, type DriverSource, loadDriver } from "./drivers/driver.ts";
import type { Row } from "./rows.ts";

/** Native: with compiled parts that it cannot do without. */
export type ClientKind = "ours" | "javascript" | "native";

export interface MeasuredClient {
  readonly name: string;
  readonly kind: ClientKind;
  readonly version: string;
  readonly source: DriverSource;
  readonly driver: Driver;
}

interface KnownClient extends Pick<MeasuredClient, "name" | "kind"> {
  /** Its file among the drivers. */
  readonly file: string;
}

const CLIENTS: readonly KnownClient[] = [
  { name: "@odradek/client", kind: "ours", file: "odradek" },
  { name: "@odradek/kafkajs", kind: "ours", file: "odradek_kafkajs" },
  { name: "kafkajs", kind: "javascript", file: "kafkajs" },
  { name: "@platformatic/kafka", kind: "javascript", file: "platformatic_kafka" },
  { name: "node-rdkafka", kind: "native", file: "node_rdkafka" },
  { name: "@confluentinc/kafka-javascript", kind: "native", file: "confluent" },
];

const INSTALLED = fileURLToPath(new URL("../../../../node_modules", import.meta.url));

export interface ClientChoice {
  /** Parts of names. */
  readonly parts: readonly string[];
  /** Folder in which native clients are installed; undefined: none are. */
  readonly natives: string | undefined;
}

export async function clientsOf({ parts, natives }: ClientChoice): Promise<MeasuredClient[]> {
  const folderOf = ({ name, kind }: KnownClient): string =>
    join(kind === "native" ? resolve(natives ?? "", "node_modules") : INSTALLED, name);
  const there = CLIENTS.filter(
    (client) => client.kind !== "native" || (natives !== undefined && existsSync(folderOf(client))),
  );
  if (natives !== undefined && there.every(({ kind }) => kind !== "native")) {
    const names = CLIENTS.filter(({ kind }) => kind === "native").map(({ name }) => name);
    throw new Error(`--natives ${natives} has neither ${names.join(" nor ")} in its node_modules`);
  }
  const wanted = there.filter(({ name }) => parts.some((part) => name.includes(part)));
  if (wanted.length === 0) {
    const known = there.map(({ name }) => name).join(", ");
    throw new Error(`No client is called "${parts.join(",")}". There are ${known}`);
  }
  return await Promise.all(wanted.map((client) => load(client, folderOf(client))));
}

/** Not every library has every way to read. */
export function can({ driver }: MeasuredClient, row: Row): boolean {
  return row.kind !== "read" || driver.readers[row.style] !== undefined;
}

async function load({ name, kind, file }: KnownClient, folder: string): Promise<MeasuredClient> {
  const module = new URL(`drivers/${file}.ts`, import.meta.url).href;
  const source = { module, library: kind === "native" ? folder : undefined };
  try {
    return { name, kind, version: versionIn(folder), source, driver: await loadDriver(source) };
  } catch (error) {
    throw new Error(`Cannot load ${name} from ${folder}: ${reason(error)}`, { cause: error });
  }
}

function versionIn(folder: string): string {
  const about = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return (about as { readonly version: string }).version.replace(/^v/, "");
}
