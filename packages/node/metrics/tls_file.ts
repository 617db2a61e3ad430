// The key and the certificates with which metrics are served by TLS. The file is read again every
// minute, so a renewed certificate needs no restart.

import { createSecureContext, type Server } from "node:tls";
import { Fault, reason } from "@odradek/base";
import { decodeText } from "@odradek/base/texts/decode.mjs";
import { CONFIG_FILE_BYTES_MAX } from "@odradek/base/texts/size_limits.mjs";
import { readFileUpTo } from "@odradek/log/disk/size_limit";

const KEY = "odradek.metrics.tls.file";
const AGAIN_MS = 60_000;

/** As servers of Node take them. */
export interface TlsText {
  readonly key: string;
  readonly cert: string;
}

export class TlsFile {
  readonly #path: string;
  #material: TlsText;
  #timer: NodeJS.Timeout | undefined;

  private constructor(path: string, material: TlsText) {
    this.#path = path;
    this.#material = material;
  }

  /** Throws Fault "configuration" if the file has no key, or no certificate for it. */
  static async open(path: string): Promise<TlsFile> {
    try {
      return new TlsFile(path, await read(path));
    } catch (error) {
      const needs = "it must be a PEM file with a private key and its certificates";
      throw new Fault("configuration", `Cannot use ${KEY}="${path}": ${reason(error)}; ${needs}`, {
        cause: error,
      });
    }
  }

  get material(): TlsText {
    return this.#material;
  }

  /** Gives the server each new certificate, until `close`. */
  keepCurrent(server: Pick<Server, "setSecureContext">): void {
    this.#timer = setInterval(() => {
      const renew = async (): Promise<void> => {
        const material = await read(this.#path);
        if (material.key === this.#material.key) return;
        server.setSecureContext(material);
        this.#material = material;
      };
      // A file that is being replaced is read again a minute later. The old certificate stays.
      renew().catch(() => undefined);
    }, AGAIN_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }
}

/** Throws if the key and the certificate do not belong together. */
async function read(path: string): Promise<TlsText> {
  const text = decodeText(await readFileUpTo(path, CONFIG_FILE_BYTES_MAX));
  const material = { key: text, cert: text };
  createSecureContext(material);
  return material;
}
