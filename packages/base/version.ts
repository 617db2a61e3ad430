/** The version of all packages, as in their manifests. */
export const VERSION = "0.6.0-dev";
