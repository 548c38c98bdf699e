/** The arguments of `federation-create` and `federation-delete`: the site, its addresses and its permissions. Anything not listed is denied. */
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { JOB_NAME } from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';

/** A site as the voters approve it. */
export interface SiteOrder {
  readonly aid: Aid;
  /** Its local name. */
  readonly name: string;
  /** Its `host:port` addresses; empty for a site that only connects to this one. */
  readonly doors: readonly string[];
  /** Names of jobs, and {@link SUMMARY} and {@link TRANSIT}. */
  readonly exports: readonly string[];
}

/** The permission to see this mesh's total capabilities. */
export const SUMMARY = 'capability';

/** The permission to run commands here, as a job or as a task. */
export const COMMAND = 'command';

/** Its requests may pass through this mesh to others, and it is told of those that allow the same. */
export const TRANSIT = 'transit';

/** The arguments of `federation-create`. */
export function writeSiteOrder({ aid, name, doors, exports }: SiteOrder): Uint8Array {
  return encodeFields({ a: aid, n: name, d: doors, x: exports });
}

export function readSiteOrder(args: Uint8Array): SiteOrder | undefined {
  const fields = readFields(args);
  const order = {
    aid: fields.bytes('a', 32),
    name: fields.text('n', LIMITS.nameBytesMax),
    doors: textsOf(fields, 'd', LIMITS.endpointsMax, LIMITS.endpointBytesMax),
    exports: textsOf(fields, 'x', LIMITS.exportsMax, 32),
  };
  return fields.sound && order.name !== '' && order.exports.every((name) => JOB_NAME.test(name)) ? order : undefined;
}

/** A list of short texts. */
export function textsOf(fields: Fields, name: string, countMax: number, charactersMax: number): readonly string[] {
  return fields.list(name, countMax).map((value) => {
    const isText = typeof value === 'string' && value.length > 0 && value.length <= charactersMax;
    fields.require(isText, `a text in ${name} is malformed`);
    return isText ? value : '';
  });
}
