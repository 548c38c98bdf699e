/** Sums the nodes' capabilities for other meshes, without revealing individual nodes. */
import { BORDER_LIMITS as LIMITS } from '#mesh/border/limits.ts';
import type { SiteSummary } from '#mesh/border/news.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** Offline nodes count too, so that other meshes cannot observe failures. */
export function summaryOf(nodes: readonly NodeView[]): SiteSummary {
  const known = nodes.flatMap(({ capabilities }) => (capabilities === null ? [] : [capabilities]));
  const sum = (of: (capabilities: (typeof known)[number]) => number): number =>
    known.reduce((total, capabilities) => total + of(capabilities), 0);
  return {
    cores: sum(({ cpu }) => cpu.cores),
    memoryBytes: sum(({ memoryBytes }) => memoryBytes),
    storageBytes: sum(({ storage }) => storage.bytes),
    gpus: sum(({ gpu }) => (gpu === null ? 0 : 1)),
    // Folder names and registered skills are private to the mesh.
    skills: [...new Set(known.flatMap(({ skills }) => skills.filter((skill) => !/^(?:folder|skill)=/.test(skill))))]
      .toSorted()
      .slice(0, LIMITS.skillsMax),
  };
}
