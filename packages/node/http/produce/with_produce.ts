// Serves the produce API beside the schema registry. Its client and codecs load at the first use.

import { type HttpApp, jsonResponse } from "@odradek/http";
import { ProduceError, RESPONSE_HEADERS } from "./errors.ts";
import type { ProduceApi, ProduceApiOptions } from "./produce_api.ts";

export function withProduceApi(options: ProduceApiOptions): HttpApp {
  const { registry } = options;
  let api: Promise<ProduceApi> | undefined;
  return {
    async handle(request) {
      if (request.segments[0] !== "topics") return await registry.handle(request);
      api ??= import("./produce_api.ts").then(({ ProduceApi: Api }) => new Api(options));
      return await (await api).handle(request);
    },
    errorResponse(error) {
      if (!(error instanceof ProduceError)) return registry.errorResponse(error);
      const { status, code, message } = error;
      return jsonResponse({ error_code: code, message }, { status, headers: RESPONSE_HEADERS });
    },
    metrics: () => registry.metrics?.() ?? [],
    async close() {
      (await api)?.close();
      await registry.close();
    },
  };
}
