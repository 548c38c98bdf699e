/** What a backup lacks of the files beside a mounted file. A volume has them only while its app is stopped. */
import type { Platform } from '#agent/platform/feature.ts';
import { mountsWritableFile } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** Each entry completes "not in the backup: …". */
export async function filesBesideOf(platform: Platform, name: string, spec: ServiceSpec): Promise<readonly string[]> {
  if (spec.replicas === 0 || !Object.values(spec.containers ?? {}).some(mountsWritableFile)) return [];
  if (!(await (await platform.use('volumes')).hasFilesBeside(name))) return [];
  return [
    `the files that ${name} has saved beside a mounted file, such as a database's WAL (mount the folder instead)`,
  ];
}
