/** The places in which a replica can fill a disk. Its output goes to the journal, which limits its own size. */
import { PODMAN_STORAGE } from '#agent/platform/workloads/service-manager.ts';
import { join } from 'node:path';
import { CONTAINER_DATA } from '#agent/platform/workloads/containers.ts';
import { writtenPathsOf } from '../public/host-data.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Assignment } from '../records/records.ts';

export interface AppFolder {
  readonly service: string;
  /**
   * The kind of folder. `replicated` and `local` are volumes, `host` is a host path, and `layers` is the containers'
   * writable layers. `home` is a program's data folder, or holds the unnamed volumes of containers.
   */
  readonly kind: 'replicated' | 'local' | 'host' | 'home' | 'layers';
  readonly path: string;
  readonly volume?: string;
  readonly limitBytes?: number | null;
}

export function foldersOf({ platform, volumes }: Parts, { name: service, spec }: Assignment): readonly AppFolder[] {
  const own: AppFolder[] =
    spec.containers === undefined
      ? [{ service, kind: 'home', path: platform.workloads.services.homeOf(service) }]
      : [
          { service, kind: 'layers', path: PODMAN_STORAGE },
          { service, kind: 'home', path: join(CONTAINER_DATA, service) },
        ];
  return [
    ...(volumes.space?.foldersOf(volumes.setOf(service, spec)) ?? []).map((folder) => ({ service, ...folder })),
    ...writtenPathsOf(spec).map((path): AppFolder => ({ service, kind: 'host', path })),
    ...own,
  ];
}

export function describeFolder({ kind, path, volume }: AppFolder): string {
  if (volume !== undefined) return `its volume ${volume}`;
  return kind === 'layers' ? 'files inside its containers, which the stop has discarded' : path;
}
