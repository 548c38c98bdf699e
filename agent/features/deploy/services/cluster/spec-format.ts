/** Refuses a definition that an agent of the previous release cannot read. That agent would stop the service. */
import { inTerminal } from '#core/errors/advice.ts';
import { refused } from '../public/errors.ts';
import { newOptionOf } from '../public/new-options.ts';
import { type ServiceSpec, SPEC_FORMAT } from '../public/spec.ts';
import { isSelected } from './nodes.ts';
import type { Parts } from './parts.ts';

export async function requireReadable(
  { platform, nodes }: Parts,
  name: string,
  spec: ServiceSpec,
  option = newOptionOf(spec),
): Promise<void> {
  if (option === undefined) return;
  // A voter can become the scheduler.
  const readers = platform.members.online().filter((node) => !node.self && (node.voter || isSelected(node, spec)));
  const reportOf = nodes.reports();
  const formats = await Promise.all(readers.map(async ({ aid }) => (await reportOf(aid))?.specFormat));
  const older = readers.filter((_node, index) => (formats[index] ?? SPEC_FORMAT) < SPEC_FORMAT);
  if (older.length === 0) return;
  throw refused(
    `${name} has ${option}, for which the agent on ${older.map((node) => node.name).join(', ')} is too old`,
    inTerminal('Finish the upgrade with `provision --upgrade HOST` or `robonet update --everywhere`, and try again.'),
  );
}
