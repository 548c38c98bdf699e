/** What all machines of a mesh have together, for other meshes: sums, so that none of the machines shows. */
import { BORDER_LIMITS as LIMITS } from '#mesh/border/limits.ts';
import type { SiteSummary } from '#mesh/border/news.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** Machines that are switched off count, too: who fails inside is nobody's business outside. */
export function summaryOf(nodes: readonly NodeView[]): SiteSummary {
  const known = nodes.flatMap(({ capabilities }) => (capabilities === null ? [] : [capabilities]));
  const sum = (of: (capabilities: (typeof known)[number]) => number): number => known.reduce((total, capabilities) => total + of(capabilities), 0);
  return {
    cores: sum(({ cpu }) => cpu.cores),
    memoryBytes: sum(({ memoryBytes }) => memoryBytes),
    storageBytes: sum(({ storage }) => storage.bytes),
    gpus: sum(({ gpu }) => (gpu === null ? 0 : 1)),
    // What a machine calls its folders and registered skills is for members.
    skills: [...new Set(known.flatMap(({ skills }) => skills.filter((skill) => !/^(?:folder|skill)=/.test(skill))))].toSorted().slice(0, LIMITS.skillsMax),
  };
}
