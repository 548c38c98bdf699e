/** Keeps a service that is tied to its node from continuing on a node that lacks its host paths. */
import { isUsbId } from '#agent/lib/facts/device-names.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { STAND_INS } from '#agent/platform/workloads/container-mounts.ts';
import { isFault } from '#core/errors/fault.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { localPathsOf } from './devices.ts';

/** Returns a clause that names the service's paths that the node lacks, or null if it has all of them. */
export async function describeLackedPaths(
  platform: Platform,
  spec: ServiceSpec,
  node: string,
  by: Principal,
): Promise<string | null> {
  const { aid, name } = platform.members.find(node);
  const paths = localPathsOf(spec).filter((path) => !STAND_INS.includes(path) && !isUsbId(path));
  if (paths.length === 0) return null;
  try {
    const missing = await platform.as(by).rpc.call(aid, 'services.missing-here', { paths });
    return missing.length === 0 ? null : `${name} lacks ${listOf(missing, Infinity)}, which must exist there first`;
  } catch (error) {
    if (!isFault(error)) throw error;
    return `it is unknown whether ${name} has ${listOf(paths)}: ${error.message}`;
  }
}
