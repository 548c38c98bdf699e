/** Locates the file that records an enabled endpoint. This module is small enough for a `feature.ts` to import. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

export function endpointFile(directory: string, name: string): string {
  return join(directory, `${name}.endpoint.json`);
}

/**
 * Whether the named HTTP endpoint is enabled. A feature's `background` function uses it to decide whether to start the
 * service.
 */
export function isEndpointEnabled(directory: string, name: string): boolean {
  return existsSync(endpointFile(directory, name));
}
