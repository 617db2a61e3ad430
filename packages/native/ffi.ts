// The FFI library, configured. Import it from here: its settings are fixed once it has been used.

import koffi from "koffi";

try {
  // An asynchronous call beyond this number maps a new stack, and unmaps it afterwards. The default
  // is 8, and a reactor that syncs every write has more calls in flight.
  koffi.config({ resident_async_pools: 32 });
} catch {
  // Other code of this thread has used koffi first. The defaults are only slower.
}

export { koffi };
