/** Shortens a digest to `sha256:` and twelve hex digits. */
export const shortDigest = (digest: string): string => digest.slice(0, 19);
