// Runs a scenario against one broker, and collects the normalized responses.

import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { reason, systemClock } from "@odradek/base";
import { Peer, tcpTransport } from "@odradek/network";
import type { Json, JsonObject } from "@odradek/protocol/schema/json";
import { callOf, requestOf, responseOf } from "./messages.ts";
import { normalize } from "./normalize.ts";
import { expand, type Macro, parseScenario, parseValue, pick, type Statement } from "./syntax.ts";

export interface Target {
  readonly address: string;
  /** Lets time pass for the broker: a real pause, or a step of a test clock. */
  advance(ms: number): Promise<void>;
}

export interface Step {
  readonly case: string;
  /** The line of the scenario. */
  readonly line: string;
  readonly response: Json;
}

/** The words before a request. */
interface Modifiers {
  connection?: string;
  do?: string;
  own?: string;
  send?: string;
  timed?: string;
  within?: string;
  until?: string;
}

const MODIFIER = /^(?:@(\w+)|(do|own|send)|(timed|within) (\d+)|(until) (\S+ \S+ \S+)) /;
const RETRY_MS = 100;
const ATTEMPTS_MAX = 300;
const RESPONSE_TIMEOUT_S = 30;
const HOUR_MS = 3_600_000;

export async function runScenario(name: string, target: Target): Promise<Step[]> {
  const file = new URL(`../scenarios/${name}.scn`, import.meta.url);
  const sources = [new URL("prelude.scn", file), file].map((url) => readFile(url, "utf8"));
  const run = new ScenarioRun(target);
  try {
    await run.block(parseScenario((await Promise.all(sources)).join("\n")));
    return run.steps;
  } finally {
    run.close();
  }
}

class ScenarioRun {
  readonly steps: Step[] = [];
  readonly #target: Target;
  readonly #run = `r${randomBytes(4).toString("hex")}`;
  readonly #timestamp = Date.now() - HOUR_MS;
  readonly #variables = new Map<string, Json>([
    ["run", this.#run],
    ["now", this.#timestamp],
  ]);
  readonly #captured = new Map<string, string>();
  readonly #macros = new Map<string, Macro>();
  readonly #peers = new Map<string, Peer>();
  /** The response that each connection awaits after `send`. */
  readonly #pending = new Map<string, Promise<JsonObject>>();
  #lastResponse: JsonObject = {};
  #case = "setup";
  #line = "";

  constructor(target: Target) {
    this.#target = target;
  }

  async block(statements: readonly Statement[], suffix = ""): Promise<void> {
    for (const statement of statements) {
      if (typeof statement !== "string") {
        for (const value of statement.values) {
          this.#variables.set(statement.variable, value);
          await this.block(statement.body, ` [${statement.variable}=${value}]`);
        }
      } else if (statement.startsWith("== ")) {
        this.#case = `${statement.slice("== ".length)}${suffix}`;
      } else {
        this.#line = statement;
        await this.#statement(statement, {}).catch((cause: unknown) => {
          throw new Error(`${this.#case}: ${statement}: ${reason(cause)}`, { cause });
        });
      }
    }
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.destroy();
  }

  async #statement(text: string, modifiers: Modifiers): Promise<void> {
    if (this.#define(text)) return;
    const [prefix, connection, flag, key, value, until, condition] = MODIFIER.exec(text) ?? [];
    if (prefix !== undefined) {
      const added = { [flag ?? key ?? until ?? "connection"]: value ?? condition ?? connection };
      if (flag !== undefined) added[flag] = flag;
      return await this.#statement(text.slice(prefix.length), { ...modifiers, ...added });
    }
    const [word = ""] = text.split(" ", 1);
    const rest = text.slice(word.length + 1);
    const macro = this.#macros.get(word);
    if (macro === undefined) return await this.#command(word, rest, modifiers);
    const parts = expand(macro, rest);
    for (const [i, part] of parts.entries()) {
      await this.#statement(part, i === parts.length - 1 ? modifiers : {});
    }
  }

  /** Returns whether the text defines a macro or a variable. */
  #define(text: string): boolean {
    const [, head, body = ""] = /^(\w+(?: \w+)*) := (.+)$/.exec(text) ?? [];
    const [, variable, value = ""] = /^\$(\w+) = (.+)$/.exec(text) ?? [];
    if (head !== undefined) {
      const [name = "", ...parameters] = head.split(" ");
      this.#macros.set(name, { parameters, body });
    } else if (variable !== undefined) {
      const isCapture = value.startsWith(".");
      const result = isCapture ? pick(this.#lastResponse, value) : this.#fill(parseValue(value));
      this.#variables.set(variable, result);
      if (isCapture) this.#captured.set(String(result), variable);
    }
    return head !== undefined || variable !== undefined;
  }

  async #command(word: string, rest: string, modifiers: Modifiers): Promise<void> {
    const { connection = "main", until, timed } = modifiers;
    if (word === "sleep") return await this.#target.advance(Number(rest) * 1000);
    if (word === "close") {
      this.#peers.get(connection)?.destroy();
      this.#peers.delete(connection);
      return;
    }
    if (word === "receive") return this.#add(await this.#receive(connection, modifiers), modifiers);
    const send = await this.#sender(connection, word, rest);
    if (modifiers.send !== undefined) return void this.#pending.set(connection, send());
    const beganMs = performance.now();
    let response = await send();
    if (timed !== undefined) {
      const isFaster = performance.now() - beganMs < Number(timed);
      response = { ...response, took: `${isFaster ? "less" : "more"} than ${timed} ms` };
    }
    for (let attempt = 1; until !== undefined && !this.#holds(until, response); attempt++) {
      if (attempt === ATTEMPTS_MAX) {
        throw new Error(`Gave up waiting for ${until}: ${JSON.stringify(response)}`);
      }
      await this.#target.advance(RETRY_MS);
      response = await send();
    }
    this.#add(response, modifiers);
  }

  async #sender(name: string, word: string, fields: string): Promise<() => Promise<JsonObject>> {
    const call = callOf(this.#interpolate(word));
    const body = requestOf(call, this.#fill(parseValue(fields)), this.#timestamp);
    const peer = await this.#connect(name);
    const timeoutMs = RESPONSE_TIMEOUT_S * 1000;
    return () =>
      peer.ask(call.api, { version: call.version, body }, { timeoutMs }).then(
        (response) => responseOf(call, response),
        (error: unknown) => ({ connection: peer.isOpen ? reason(error) : "closed" }),
      );
  }

  async #connect(name: string): Promise<Peer> {
    const known = this.#peers.get(name);
    if (known?.isOpen) return known;
    const [host = "", port] = this.#target.address.split(":");
    const socket = await tcpTransport().connect({ host, port: Number(port) });
    const peer = new Peer(socket, { clock: systemClock, clientId: "compare" });
    this.#peers.set(name, peer);
    return peer;
  }

  #receive(connection: string, { within }: Modifiers): Promise<JsonObject> {
    const pending = this.#pending.get(connection);
    if (pending === undefined) throw new Error(`No request is in flight on ${connection}`);
    this.#pending.delete(connection);
    return new Promise((resolve) => {
      const timeoutMs = Number(within ?? RESPONSE_TIMEOUT_S) * 1000;
      const timer = systemClock.schedule(timeoutMs, () => resolve({ connection: "no response" }));
      void pending.then(resolve).finally(() => timer.cancel());
    });
  }

  #holds(condition: string, response: JsonObject): boolean {
    const [path = "", operator, wanted] = this.#interpolate(condition).split(" ");
    const found = pick(response, path);
    if (operator === "==") return String(found) === wanted;
    if (operator === ">") return Number(found) > Number(wanted);
    throw new Error(`Invalid operator ${operator}: expected == or >`);
  }

  #add(response: JsonObject, modifiers: Modifiers): void {
    this.#lastResponse = response;
    if (modifiers.do !== undefined) return;
    const isOwnOnly = modifiers.own !== undefined;
    const normalized = normalize(response, { run: this.#run, captured: this.#captured, isOwnOnly });
    this.steps.push({ case: this.#case, line: this.#line, response: normalized });
  }

  #fill(value: Json): Json {
    if (Array.isArray(value)) return value.map((one: Json) => this.#fill(one));
    if (typeof value === "object" && value !== null) {
      return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, this.#fill(one)]));
    }
    if (typeof value !== "string") return value;
    const [, name, addend] = /^\$(\w+)([+-]\d+)?$/.exec(value) ?? [];
    if (name === undefined) return this.#interpolate(value);
    return addend === undefined
      ? this.#valueOf(name)
      : Number(this.#valueOf(name)) + Number(addend);
  }

  #interpolate(text: string): string {
    return text.replace(/\$(\w+)/g, (_, name: string) => String(this.#valueOf(name)));
  }

  #valueOf(name: string): Json {
    const value = this.#variables.get(name);
    if (value === undefined) throw new Error(`Unknown variable $${name}`);
    return value;
  }
}
