/** Reads and fills the host paths of a service as root. */
import { errors } from '../public/errors.ts';
import { dataPathsOf } from '../public/host-data.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Permissions } from '../cluster/permissions.ts';
import { Records } from '../records/records.ts';
import { HOST_PATHS } from '../data/host-paths.ts';

export async function* packHostPath(platform: Platform, name: string, path: string): AsyncGenerator<Uint8Array> {
  requireGrant(platform, name, path);
  try {
    yield* platform.machine.use(HOST_PATHS).pack(path);
  } catch (error) {
    throw faultOf(path, error);
  }
}

export async function resolveHostPath(platform: Platform, name: string, path: string): Promise<string> {
  requireGrant(platform, name, path);
  try {
    return await platform.machine.use(HOST_PATHS).resolve(path);
  } catch (error) {
    throw faultOf(path, error);
  }
}

/**
 * Unpacks an archive into a service's host path. Returns false, and changes nothing, if the path already holds files.
 */
export async function fillHostPath(
  platform: Platform,
  { name, path }: { readonly name: string; readonly path: string },
  archive: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  await new Records(platform.store).definitions.get(name);
  requireGrant(platform, name, path);
  try {
    return await platform.machine.use(HOST_PATHS).fill(path, archive);
  } catch (error) {
    throw faultOf(path, error);
  }
}

/**
 * Throws unless the path is an approved host path of the service on this node. The definition alone is not enough,
 * because any member can write it.
 */
function requireGrant(platform: Platform, name: string, path: string): void {
  const records = new Records(platform.store);
  const { spec, author } = records.find(name).value;
  const isApproved = new Permissions(platform, records).refusal(name, spec, author, 0) === null;
  const isHere = spec.on.length === 0 || spec.on.includes(platform.members.self().aid);
  if (!isApproved || !isHere || !dataPathsOf(spec).includes(path))
    throw new Fault(ERROR_CODE.operatorNotPermitted, `${path} on this node is not an approved host path of ${name}`);
}

function faultOf(path: string, cause: unknown): Fault {
  return isFault(cause) ? cause : new Fault(errors.serviceDefinitionRefused, `${path}: ${messageOf(cause)}`, { cause });
}
