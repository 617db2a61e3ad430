// The console's cookies. Scripts cannot read them, and other sites cannot make a browser send them.

import type { HttpRequest } from "@odradek/http";

export interface CookieScope {
  readonly path: string;
  readonly isSecure: boolean;
  /** Default: until the browser closes. 0 removes the cookie. */
  readonly maxAgeSeconds?: number;
}

/** Empty if the request has no such cookie. */
export function cookieIn(request: Pick<HttpRequest, "header">, name: string): string {
  const cookies = (request.header("cookie") ?? "").split(";").map((one) => one.trim());
  return cookies.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1) ?? "";
}

/** The value of a Set-Cookie header. */
export function cookieHeader(name: string, value: string, scope: CookieScope): string {
  const secure = scope.isSecure ? "; Secure" : "";
  const maxAge = scope.maxAgeSeconds === undefined ? "" : `; Max-Age=${scope.maxAgeSeconds}`;
  return `${name}=${value}; Path=${scope.path}; HttpOnly; SameSite=Strict${secure}${maxAge}`;
}
