// What readers throw: bytes that do not hold what they must. The owner of the bytes decides what
// to do: a connection closes without an answer, a file is truncated or its partition goes offline.

import { Fault } from "@odradek/base";

/** Invalid input: truncated bytes, a length beyond the end, or an unexpected null. */
export class Malformed extends Fault {
  override readonly name = "Malformed";

  constructor(message: string, options?: ErrorOptions) {
    super("corrupt", message, options);
  }
}
