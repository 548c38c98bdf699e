/** The arguments of `federation-create` and `federation-delete`: the site, its addresses and its permissions. Anything not listed is denied. */
import { encodeFields, type Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { JOB_NAME } from './message.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';

/** A site as the voters approve it. */
export interface SiteOrder {
  readonly aid: Aid;
  /** The name by which this mesh calls the site. */
  readonly name: string;
  /** The site's `host:port` addresses; empty for a site that only connects to this mesh. */
  readonly doors: readonly string[];
  /**
   * The site's permissions in this mesh: the names of jobs that it may request, {@link SUMMARY} and {@link TRANSIT}.
   */
  readonly exports: readonly string[];
}

/** The permission to see this mesh's total capabilities. */
export const SUMMARY = 'capability';

/** The permission to run commands here, as a job or as a task. */
export const COMMAND = 'command';

/**
 * The permission to send requests through this mesh to other meshes, and to learn of the meshes that have the same
 * permission.
 */
export const TRANSIT = 'transit';

/** Encodes a site as the arguments of `federation-create`. */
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

/** Reads the field `name` as a list of at most `countMax` non-empty strings of at most `charactersMax` characters. */
export function textsOf(fields: Fields, name: string, countMax: number, charactersMax: number): readonly string[] {
  return fields.list(name, countMax).map((value) => {
    const isText = typeof value === 'string' && value.length > 0 && value.length <= charactersMax;
    fields.require(isText, `a text in ${name} is malformed`);
    return isText ? value : '';
  });
}
