/** A federated mesh as one entry beside the nodes. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import type { Federation, SiteLive } from '#mesh/driver/federation.ts';

export interface FederatedMesh extends Pick<SiteLive, 'rttMs' | 'capability'> {
  readonly aid: string;
  readonly name: string;
  readonly fingerprint: string;
  /** Whether the other mesh is reachable, or null if this mesh's gateway did not respond in time. */
  readonly online: boolean | null;
}

/** Returns the `federated` field of a status, or an empty object if this mesh has no federated meshes. */
export async function federatedField(
  federation: Federation,
): Promise<{ readonly federated?: readonly FederatedMesh[] }> {
  const known = federation.sites();
  if (known.length === 0) return {};
  const view = await Promise.race([federation.view(), systemClock.sleep(SECOND).then(() => undefined)]);
  return {
    federated: (view?.sites ?? known).map(({ aid, name, fingerprint, live }) => ({
      aid,
      name,
      fingerprint,
      online: live?.up ?? null,
      rttMs: live?.rttMs ?? null,
      capability: live?.capability ?? null,
    })),
  };
}

export function federatedWords({ online, capability }: FederatedMesh): Record<'state' | 'capacity', string> {
  const state = online === null ? 'unknown' : online ? 'online' : 'offline';
  if (capability === null) return { state, capacity: 'no capabilities shared' };
  const { cores, memoryBytes, gpus, skills } = capability;
  return {
    state,
    capacity: [`${String(cores)} cores`, formatBytes(memoryBytes), ...(gpus > 0 ? ['gpu'] : []), ...skills].join(', '),
  };
}

export function federatedLines(
  meshes: readonly FederatedMesh[] | undefined,
  dim: (text: string) => string,
): readonly string[] {
  if (meshes === undefined) return [];
  const rows = meshes.map((mesh) => {
    const { state, capacity } = federatedWords(mesh);
    return [printable(mesh.name), state, printable(capacity)];
  });
  return ['', ...renderTable(['FEDERATED MESH', 'STATE', 'CAPABILITIES'], rows, dim)];
}
