// All of the client's integration tests.

import "./administration.ts";
import "./errors.ts";
import "./groups.ts";
import "./handlers.ts";
import "./logins.ts";
import "./queues.ts";
import "./tracing.ts";
import "./transactions.ts";
import "./writing.ts";
