// Parses the target and the JSON body of a request.

import { reason } from "@odradek/base";
import { HttpError, type HttpRequest } from "./app.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Does not use `URL`, which would resolve segments such as `..`. Throws HttpError 400. */
export function parseTarget(target: string): Pick<HttpRequest, "path" | "segments" | "query"> {
  const mark = target.indexOf("?");
  const path = mark < 0 ? target : target.slice(0, mark);
  if (!path.startsWith("/")) throw new HttpError(400, "Invalid request target: expected a path");
  // Clients double a slash when their base URL ends with one.
  const parts = path.replace(/^\/+/, "").split("/");
  if (parts.at(-1) === "") parts.pop();
  const query = new URLSearchParams(mark < 0 ? "" : target.slice(mark + 1));
  try {
    return { path, segments: parts.map(decodeURIComponent), query };
  } catch {
    throw new HttpError(400, "Invalid percent-encoding in the path");
  }
}

/** Throws HttpError 400. */
export function parseJson(bytes: Uint8Array, reviver?: Parameters<JSON["parse"]>[1]): unknown {
  try {
    return JSON.parse(utf8.decode(bytes), reviver);
  } catch (error) {
    if (error instanceof RangeError)
      throw new HttpError(400, "The request body is nested too deeply");
    // V8 quotes the input, which may contain a password.
    const [problem] = reason(error).split(/"|(?<=token) '/);
    throw new HttpError(400, `The request body is not valid JSON: ${problem?.trim()}`);
  }
}

export function bodyTooLarge(maxBytes: number): HttpError {
  return new HttpError(413, `The request body exceeds the limit of ${maxBytes} bytes`);
}
