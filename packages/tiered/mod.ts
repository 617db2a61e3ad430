// Tiered storage: object store drivers, manifests and the read cache.

export {};
