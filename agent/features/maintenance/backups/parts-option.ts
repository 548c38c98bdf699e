import { OPTIONAL_PARTS, type OptionalPart } from '#agent/platform/contract/backup.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';

/** What `--include` names. Undefined if it is not given. */
export function partsOf(invocation: Invocation): OptionalPart[] | undefined {
  const words = invocation.text('include')?.split(/[\s,]+/);
  const unknown = words?.find((word) => word !== 'none' && !OPTIONAL_PARTS.some((part) => part === word));
  if (unknown !== undefined)
    throw new Fault('RN-CLI-001', `--include does not know '${unknown}'`, {
      next: 'Give images, host-paths, both with a comma between them, or none.',
    });
  return words && OPTIONAL_PARTS.filter((part) => words.includes(part));
}
