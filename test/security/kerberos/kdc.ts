// Runs an MIT Kerberos KDC on loopback, with a realm in a temporary folder and no DNS lookups.

import { existsSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "../../harness/folders.ts";
import { freePort } from "../../harness/ports.ts";
import { type NodeProcess, startCommand } from "../../harness/processes.ts";
import { runCommand } from "../../harness/run_command.ts";

export const REALM = "ODRADEK.TEST";
export const KERBEROS_MODULE = "com.sun.security.auth.module.Krb5LoginModule";
export const HAS_KDC: boolean = (process.env["PATH"] ?? "")
  .split(":")
  .some((folder) => existsSync(join(folder, "krb5kdc")));

/** On 127.0.0.1, `freePort` holds the UDP port as its lock. */
const KDC_HOST = "127.0.0.2";

/** Sets KRB5_CONFIG for this process and its children. */
export async function startKdc(): Promise<TestKdc> {
  const kdc = new TestKdc(await temporaryFolder("kdc"), await freePort());
  await kdc.configure();
  await runCommand("kdb5_util", ["create", "-s", "-P", "test-master-key"]);
  await kdc.start();
  return kdc;
}

export class TestKdc implements AsyncDisposable {
  readonly folder: string;
  readonly configFile: string;
  readonly #port: number;
  #process: NodeProcess | undefined;

  constructor(folder: string, port: number) {
    this.folder = folder;
    this.configFile = join(folder, "krb5.conf");
    this.#port = port;
    Object.assign(process.env, {
      KRB5_CONFIG: this.configFile,
      KRB5_KDC_PROFILE: "/dev/null",
      KRB5RCACHEDIR: folder,
      KRB5CCNAME: join(folder, "tickets"),
    });
  }

  /** A ticket is accepted for `skewSeconds` after its expiry. */
  async configure(skewSeconds = 300): Promise<void> {
    const address = `${KDC_HOST}:${this.#port}`;
    const lookups = ["lookup_kdc", "lookup_realm", "uri_lookup", "canonicalize_hostname"];
    const lines = [
      ...["[libdefaults]", `default_realm = ${REALM}`, `clockskew = ${skewSeconds}`],
      ...lookups.map((name) => `dns_${name} = false`),
      ...["rdns = false", 'qualify_shortname = ""', "udp_preference_limit = 1"],
      ...["[realms]", `${REALM} = {`],
      ...["kdc", "kdc_listen", "kdc_tcp_listen"].map((key) => `${key} = ${address}`),
      ...[`database_name = ${this.folder}/database`, `key_stash_file = ${this.folder}/stash`, "}"],
      ...["[logging]", "kdc = STDERR"],
    ];
    await writeFile(this.configFile, `${lines.join("\n")}\n`);
  }

  async start(): Promise<void> {
    const ready = { port: this.#port, readyLine: /commencing operation/ };
    this.#process = await startCommand(["krb5kdc", "-n"], ready);
  }

  async stop(): Promise<void> {
    await this.#process?.kill();
  }

  /** The number of ticket-granting tickets issued to a principal since the KDC's start. */
  ticketsOf(principal: string): number {
    return (this.#process?.output() ?? "").split(`${principal}@${REALM} for krbtgt/`).length - 1;
  }

  /** Creates a principal and its keytab. */
  async add(principal: string, ticketSeconds = 3600): Promise<void> {
    await this.admin("addprinc", "-randkey", "-maxlife", `${ticketSeconds}s`, principal);
    await this.rotate(principal);
  }

  /** Generates a new key, and adds it to a keytab. */
  async rotate(principal: string, keytab: string = this.keytabOf(principal)): Promise<void> {
    await this.admin("ktadd", "-k", keytab, principal);
  }

  async admin(...command: string[]): Promise<void> {
    await runCommand("kadmin.local", command);
  }

  keytabOf(principal: string): string {
    return join(this.folder, `${principal.replaceAll("/", "_")}.keytab`);
  }

  jaasOf(principal: string): string {
    const options = `keyTab="${this.keytabOf(principal)}" principal="${principal}@${REALM}"`;
    return `${KERBEROS_MODULE} required useKeyTab=true storeKey=true ${options};`;
  }

  /** Client properties. They rely on GSSAPI being the default mechanism, as does `nodeConfig`. */
  clientConfig(principal: string): string[] {
    const jaas = `sasl.jaas.config=${this.jaasOf(principal)}`;
    return ["security.protocol=SASL_PLAINTEXT", "sasl.kerberos.service.name=kafka", jaas];
  }

  /** Returns the path of a file with `clientConfig`. */
  async clientFile(principal: string): Promise<string> {
    const path = `${this.keytabOf(principal)}.properties`;
    await writeFile(path, this.clientConfig(principal).join("\n"));
    return path;
  }

  /** Makes both listeners of a test cluster on localhost require Kerberos, with ACLs. */
  nodeConfig(): string[] {
    return [
      "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      "inter.broker.listener.name=PLAINTEXT",
      "sasl.kerberos.service.name=kafka",
      ...["plaintext", "controller"].map(
        (name) => `listener.name.${name}.gssapi.sasl.jaas.config=${this.jaasOf("kafka/localhost")}`,
      ),
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users=User:kafka;User:admin",
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    // Tickets are renewed in the background, and without krb5.conf the library would query DNS.
    process.once("exit", () => rmSync(this.folder, { recursive: true, force: true }));
  }
}
