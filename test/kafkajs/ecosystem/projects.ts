// Projects that depend on kafkajs, and what has to work in each.

export interface Project {
  readonly name: string;
  readonly type: "module" | "commonjs";
  readonly packages: readonly string[];
  /** Programs (programs/*.mts) that the project's own TypeScript compiles. */
  readonly compiled: readonly string[];
  readonly checks: readonly Check[];
}

interface Check {
  readonly what: string;
  /** What is run with Node.js and the address of a broker; or else with the compiler. */
  readonly program?: string;
  readonly compile?: readonly string[];
}

const TYPED = ["typescript@5.9.3", "@types/node@22.20.8"];
const STRICT = ["--noEmit", "--strict", "--esModuleInterop", "--target", "es2021"];
const TYPES = [...STRICT, "--types", "node", "types.ts"];

const nest = (version: string): string[] =>
  ["common", "core", "microservices"].map((name) => `@nestjs/${name}@${version}`);

export const PROJECTS: readonly Project[] = [
  {
    name: "nest-12",
    type: "module",
    packages: [...nest("12.6.3"), "reflect-metadata@0.2.2", "rxjs@7.8.2", ...TYPED],
    compiled: ["service", "types"],
    checks: [
      { what: "a microservice of NestJS 12, as ES modules", program: "service.js" },
      {
        what: "types, for bundlers",
        compile: ["--module", "esnext", "--moduleResolution", "bundler", ...TYPES],
      },
    ],
  },
  {
    name: "nest-11",
    type: "commonjs",
    packages: [...nest("11.2.12"), "reflect-metadata@0.2.2", "rxjs@7.8.2", ...TYPED],
    compiled: ["service", "types"],
    checks: [
      { what: "a microservice of NestJS 11, as CommonJS", program: "service.js" },
      {
        what: "types, for compilers that do not read `exports`",
        compile: ["--module", "commonjs", "--moduleResolution", "node10", ...TYPES],
      },
    ],
  },
  {
    name: "others",
    type: "commonjs",
    packages: [
      // Versions that take the same version of OpenTelemetry's API.
      "@opentelemetry/api@1.9.1",
      "@opentelemetry/instrumentation@0.223.3",
      "@opentelemetry/instrumentation-kafkajs@0.32.0",
      "@opentelemetry/sdk-trace-node@2.12.2",
      "dd-trace@6.24.0",
      "newrelic@14.5.1",
      "kafkajs-snappy@1.1.0",
      "@kafkajs/confluent-schema-registry@4.1.0",
    ],
    compiled: [],
    checks: [
      { what: "`require`, `import` and inner paths", program: "modules.mjs" },
      { what: "OpenTelemetry's instrumentation of CommonJS", program: "traced.cjs" },
      { what: "OpenTelemetry's instrumentation of ES modules", program: "traced.mjs" },
      { what: "what agents of Datadog and New Relic patch", program: "patched.cjs" },
      { what: "a codec: kafkajs-snappy", program: "codecs.cjs" },
      { what: "@kafkajs/confluent-schema-registry", program: "schemas.cjs" },
    ],
  },
];
