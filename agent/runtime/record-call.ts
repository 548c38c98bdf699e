/** Writes a method's `timeline` entry. */
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import { printable } from '#core/terminal/table.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';

const FIELD_CHARACTERS_MAX = 200;

/** Call it before the handler, so that a request that fails halfway is recorded too. */
export function recordCall(node: Pick<MeshNode, 'record'>, template: string, input: unknown, by: Principal): void {
  const fields = input as Readonly<Record<string, unknown>>;
  if (fields['dryRun'] === true) return;
  const action = template.replaceAll(/\{(\w+)\}/g, (_placeholder, field: string) =>
    String(fields[field]).slice(0, FIELD_CHARACTERS_MAX),
  );
  node.record({
    code: 'METHOD_CALLED',
    severity: 'notice',
    text: printable(`${describePrincipal(by)} asked to ${action}`),
  });
}
