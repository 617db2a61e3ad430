// Runs a scenario against one broker, and collects the normalized responses.

import { hash } from "node:crypto";
import { globSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { type Clock, reason } from "@odradek/base";
import type { Json, JsonObject } from "@odradek/protocol/schema/json";
import { freePort } from "../../harness/ports.ts";
import { USERS } from "../../harness/security.ts";
import { authenticate } from "./authenticate.ts";
import { ScenarioConnection } from "./connection.ts";
import { callOf, draftOf, nearest } from "./messages.ts";
import { normalize } from "./normalize.ts";
import { SCENARIO_FOLDER, type ScenarioSet } from "./sets.ts";
import {
  expand,
  holds,
  loopValues,
  type Macro,
  parseScenario,
  parseValue,
  pick,
  type Statement,
  wordsOf,
} from "./syntax.ts";

export interface Target extends AsyncDisposable {
  readonly set: ScenarioSet;
  /** The PLAINTEXT listener's port on loopback. */
  readonly port: number;
  /** The broker's clock. */
  readonly clock: Clock;
  /** Lets time pass for the broker: a real pause, or a step of a test clock. */
  advance(ms: number): Promise<void>;
}

export interface Step {
  readonly case: string;
  readonly api: string;
  readonly response: Json;
}

/** The words before a request. */
type Modifiers = Partial<Record<Flag | "@" | "user" | "until" | ValueWord, string>>;
type Flag = "do" | "own" | "send" | "ordered";
type ValueWord = "timed" | "within" | "as" | "cut" | "pad";

const MODIFIER =
  /^(?:(@)(\S+)|(do|own|send|ordered)|(timed|within|as|cut|pad) (\S+)|(until) (\S+ \S+ \S+)) +/;
const RETRY_MS = 100;
const ATTEMPTS_MAX = 300;
const HOUR_MS = 3_600_000;

export async function runScenario(name: string, target: Target, attempt = 1): Promise<Step[]> {
  const [common, ...own] = ["prelude", `${dirname(name)}/prelude`, name]
    .flatMap((one) => globSync(`${one}.scn`, { cwd: SCENARIO_FOLDER }))
    .map((file) => readFileSync(`${SCENARIO_FOLDER}/${file}`, "utf8"));
  // Uses up producer id 0, which looks like an absent value.
  const setup = ["producer", "$node = 1", `$closedPort = ${await freePort()}`, target.set.setup];
  // Not random, because the hash of a name selects its coordinator partition.
  const id = hash("sha1", `${target.set.name} ${name} ${attempt}`).slice(0, 8);
  const run = new ScenarioRun(target, `r${id}`);
  try {
    await run.block(parseScenario([common, ...setup, ...own].join("\n")));
    return run.steps;
  } finally {
    run.close();
  }
}

class ScenarioRun {
  readonly steps: Step[] = [];
  readonly #target: Target;
  readonly #run: string;
  readonly #timestamp = Date.now() - HOUR_MS;
  readonly #variables = new Map<string, Json>([["now", this.#timestamp]]);
  readonly #captured = new Map<string, string>();
  readonly #macros = new Map<string, Macro>();
  readonly #connections = new Map<string, ScenarioConnection>();
  /** The listener, the certificate and the credentials with which each connection is opened. */
  readonly #identities = new Map<string, readonly string[]>();
  readonly #loops: string[] = [];
  #lastResponse: JsonObject = {};
  #case = "setup";

  constructor(target: Target, run: string) {
    this.#run = run;
    this.#variables.set("run", run);
    this.#target = target;
  }

  async block(statements: readonly Statement[]): Promise<void> {
    for (const statement of statements) {
      if (typeof statement !== "string") {
        const [keyword, ...words] = wordsOf(this.#interpolate(statement.head));
        const [body = [], otherwise = []] = statement.bodies;
        if (keyword === "for") await this.#loop(words, body);
        else await this.block(holds(words) ? body : otherwise);
      } else if (statement.startsWith("== ")) {
        this.#case = this.#interpolate(statement.slice("== ".length));
      } else {
        await this.#statement(statement, {}).catch((cause: unknown) => {
          throw new Error(`${this.#case}: ${statement}: ${reason(cause)}`, { cause });
        });
      }
    }
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
  }

  async #loop([variable = "", , ...words]: string[], body: readonly Statement[]): Promise<void> {
    for (const value of loopValues(words)) {
      this.#variables.set(variable, value);
      this.#loops.push(`${variable}=${value}`);
      await this.block(body);
      this.#loops.pop();
    }
  }

  async #statement(text: string, modifiers: Modifiers): Promise<void> {
    if (this.#define(text)) return;
    const [prefix, key = "", argument = key] = MODIFIER.exec(text)?.filter(Boolean) ?? [];
    if (prefix !== undefined) {
      const value = this.#interpolate(argument);
      const added =
        key === "as" && value.endsWith(":") ? { user: value.slice(0, -1) } : { [key]: value };
      return await this.#statement(text.slice(prefix.length), { ...modifiers, ...added });
    }
    const [word = ""] = text.split(" ", 1);
    const rest = text.slice(word.length + 1);
    const macro = this.#macros.get(word);
    if (macro === undefined) return await this.#command(word, rest, modifiers);
    const parts = expand(macro, rest);
    const inherited = modifiers["@"] && !modifiers.user ? { "@": modifiers["@"] } : {};
    for (const [i, part] of parts.entries()) {
      await this.#statement(part, i === parts.length - 1 ? modifiers : inherited);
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
      const result = isCapture
        ? pick(this.#lastResponse, this.#interpolate(value))
        : this.#fill(parseValue(value));
      this.#variables.set(variable, result);
      if (isCapture && /(Id|hmac|leader)$/.test(value))
        this.#captured.set(String(result), variable);
    }
    return head !== undefined || variable !== undefined;
  }

  async #command(word: string, rest: string, modifiers: Modifiers): Promise<void> {
    const { user, "@": name = user ?? "main" } = modifiers;
    const words = wordsOf(this.#interpolate(rest));
    if (word === "sleep") return await this.#target.advance(Number(words[0]) * 1000);
    if (word === "open") this.#identities.set(name, words);
    if (word === "open" || word === "close") return this.#disconnect(name);
    if (user !== undefined && `${this.#identities.get(name)}` !== `${identityOf(user)}`) {
      this.#identities.set(name, identityOf(user));
      this.#disconnect(name);
    }
    const connection = await this.#connect(name);
    if (word === "raw" || word === "frame") {
      return connection[word](Buffer.from(words.join(""), "hex"));
    }
    if (word === "receive" && rest !== "") connection.pending.push(callOf(words.join()));
    const api = connection.pending[0]?.api.name ?? this.#interpolate(word).replace(/:.*/, "");
    const actions: Record<string, () => Promise<JsonObject>> = {
      login: () => authenticate(connection, words),
      receive: () => connection.receive(Number(modifiers.within) || undefined),
      expect: () => connection.receive(Number(words[1] ?? (words[0] === "close" ? 5 : 1))),
    };
    const response = await (actions[word]?.() ??
      this.#request(connection, [word, rest], modifiers));
    if (response?.["connection"] === "closed") this.#disconnect(name);
    if (response !== undefined) this.#add(api, response, modifiers);
  }

  async #request(
    connection: ScenarioConnection,
    [word, fields]: [string, string],
    modifiers: Modifiers,
  ): Promise<JsonObject | undefined> {
    const { until, timed, within, send } = modifiers;
    const call = callOf(this.#interpolate(word));
    const json = this.#fill(parseValue(fields || "{}"));
    const body = draftOf(call.api.request.type, json, {
      now: this.#timestamp,
      version: nearest(call),
    });
    const [path = "", ...condition] = until?.split(" ") ?? [];
    for (let attempt = 1; ; attempt++) {
      const beganMs = this.#target.clock.monotonic();
      connection.send(call, body, modifiers);
      if (send || connection.pending.length === 0) return undefined;
      const response = await connection.receive(Number(within) || undefined);
      const isFaster = this.#target.clock.monotonic() - beganMs < Number(timed);
      const took = `${isFaster ? "less" : "more"} than ${timed} ms`;
      if (!until || holds([`${pick(response, path)}`, ...condition])) {
        return timed ? { ...response, took } : response;
      }
      if (attempt >= Math.max(ATTEMPTS_MAX, (Number(within ?? 0) * 1000) / RETRY_MS)) {
        throw new Error(`Gave up waiting for ${until}: ${JSON.stringify(response)}`);
      }
      await this.#target.advance(RETRY_MS);
    }
  }

  async #connect(name: string): Promise<ScenarioConnection> {
    const known = this.#connections.get(name);
    if (known !== undefined) return known;
    const [listener, certificate, credentials] = this.#identities.get(name) ?? [];
    const connection = new ScenarioConnection(this.#target.port, listener, certificate);
    this.#connections.set(name, connection);
    const response = credentials && (await authenticate(connection, [credentials]));
    if (response && response["errorCode"] !== 0) this.#add("login", response, {});
    return connection;
  }

  #disconnect(name: string): void {
    this.#connections.get(name)?.close();
    this.#connections.delete(name);
  }

  #add(api: string, response: JsonObject, modifiers: Modifiers): void {
    this.#lastResponse = response;
    if (modifiers.do !== undefined) return;
    const run = this.#run;
    const values = { ...modifiers, api, run, now: this.#timestamp, captured: this.#captured };
    const title = this.#case + (this.#loops.length > 0 ? ` [${this.#loops.join(", ")}]` : "");
    const normalized = normalize(response, values);
    this.steps.push({ case: title.replaceAll(run, "$run"), api, response: normalized });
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
    return text.replace(
      /\$(?:(\w+)|\{(\w+)\})/g,
      (_, bare, braced) => `${this.#valueOf(bare ?? braced)}`,
    );
  }

  #valueOf(name: string): Json {
    const value = this.#variables.get(name);
    if (value === undefined) throw new Error(`Unknown variable $${name}`);
    return value;
  }
}

/** A user is a name for PLAIN, `MECHANISM:USER:SECRET`, or the name of a certificate. */
function identityOf(user: string): string[] {
  if (user in USERS) return ["sasl", "", `PLAIN:${user}:${USERS[user as keyof typeof USERS]}`];
  return user.includes(":") ? ["sasl", "", user] : ["ssl", user];
}
