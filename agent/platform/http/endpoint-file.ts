/** Where an enabled endpoint is recorded. Light enough for `feature.ts`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

export function endpointFile(directory: string, name: string): string {
  return join(directory, `${name}.endpoint.json`);
}

/** For a feature's `background`: wake the service if this is true. */
export function isEndpointEnabled(directory: string, name: string): boolean {
  return existsSync(endpointFile(directory, name));
}
