/** Reports the data that an app keeps on its node, until a deployment moves it into volumes. */
import type { Problem } from '#agent/platform/feature.ts';
import type { Parts } from '../cluster/parts.ts';
import { hasWritableCopy } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';

const NEXT = 'Deploy its Compose file again. That keeps the data.';

export function localData({ records, nodes }: Parts, name: string, spec: ServiceSpec): readonly Problem[] {
  const problem = { code: 'SERVICE_DATA_LOCAL', subject: name, next: NEXT } as const;
  const node = records.nodeWithImageFolders(name, spec);
  if (node !== undefined) {
    const text = `only ${nodes.nameOf(node)} has the folders that the images of ${name} declare as volumes, and no backup has them`;
    return [{ ...problem, severity: 'warning', text }];
  }
  if (!hasWritableCopy(spec) || spec.replicas > 1 || records.sourceOf(name) === undefined) return [];
  const text = `what ${name} writes to a mounted file is lost when it moves, and no backup has it`;
  return [{ ...problem, severity: 'notice', text }];
}
