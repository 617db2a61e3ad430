// Asks Kubernetes by the user's own kubectl, or oc: it knows where the cluster is and who asks. The
// arguments never pass a shell.

import { execFile, spawn } from "node:child_process";
import { promisify } from "node:util";
import { Failure } from "../../failure.ts";
import { type Environment, programPath } from "../program_path.ts";

const run = promisify(execFile);
const ANSWER_BYTES_MAX = 512 << 20;
const NAMES = ["kubectl", "oc"];

/** What kubectl has written before it ended with an error. */
interface Ended {
  readonly stdout?: string;
  readonly stderr?: string;
}

export interface KubernetesObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly [field: string]: unknown;
}

export interface Got {
  readonly items: readonly KubernetesObject[];
  /** What kubectl said of kinds that are not there, or that the user may not see. */
  readonly error: string | undefined;
}

export class Kubectl {
  readonly #program: string;
  readonly #namespace: string;
  readonly #env: Environment;

  private constructor(program: string, namespace: string, env: Environment) {
    this.#program = program;
    this.#namespace = namespace;
    this.#env = env;
  }

  /** Throws Failure if there is none, or no such namespace. */
  static async find(namespace: string, environment: Environment): Promise<Kubectl> {
    const path = await programPath(NAMES, environment);
    if (path === undefined) {
      throw new Failure("--namespace needs kubectl (or oc): install it, and add it to PATH");
    }
    const kubectl = new Kubectl(path, namespace, environment);
    const { error } = await kubectl.get(["namespace", namespace]);
    if (error !== undefined) throw new Failure(`Kubernetes does not respond: ${error}`);
    return kubectl;
  }

  /** `what`: the rest of `kubectl get`. Several kinds are asked for at once: `pods,services`. */
  async get(what: readonly string[], signal?: AbortSignal): Promise<Got> {
    const args = ["get", ...what, this.#place, "--request-timeout=10s", "--output=json"];
    const options = { maxBuffer: ANSWER_BYTES_MAX, env: this.#env, ...(signal && { signal }) };
    const { stdout = "", stderr = "" } = await run(this.#program, args, options).catch(
      (ended: Ended & Error) => ({ stdout: ended.stdout, stderr: ended.stderr || ended.message }),
    );
    const told = stdout.trim() === "" ? { items: [] } : (JSON.parse(stdout) as KubernetesObject);
    const items = (told["items"] ?? [told]) as readonly KubernetesObject[];
    const error = stderr.trim().replaceAll(/\s*\n\s*/g, "; ");
    return { items, error: error === "" || /^No resources found/.test(error) ? undefined : error };
  }

  /** What a command writes, as it comes. Throws with its last words if it fails. */
  async *read(command: readonly string[], signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const [verb = "", ...rest] = command;
    const child = spawn(this.#program, [verb, this.#place, ...rest], {
      stdio: ["ignore", "pipe", "pipe"],
      env: this.#env,
      signal,
    });
    let said = "";
    child.stderr.on("data", (text: Buffer) => (said = (said + text.toString()).slice(-2000)));
    const ended = new Promise<number | null>((resolve, reject) => {
      child.once("error", reject);
      child.once("close", resolve);
    });
    // It may fail before the caller waits for its end.
    ended.catch(() => undefined);
    yield* child.stdout as AsyncIterable<Uint8Array>;
    if ((await ended) !== 0) throw new Error(said.trim());
  }

  get #place(): string {
    return `--namespace=${this.#namespace}`;
  }
}
