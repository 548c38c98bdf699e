/** Writes the `timeline` and `reveals` entries that contracts declare. */
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import type { Clock } from '#agent/platform/time/clock.ts';
import { printable } from '#core/terminal/table.ts';
import { HOUR, type Millis } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { isDryRun } from '#agent/platform/control/dry-run.ts';
import type { RevealRule } from '#agent/platform/contract/effects.ts';

const FIELD_CHARACTERS_MAX = 200;
const REMEMBERED_MAX = 1_024;
const NODE_ID_PREFIX = 'rn1';

export class CallRecorder {
  readonly #node: Pick<MeshNode, 'record' | 'status'>;
  readonly #clock: Pick<Clock, 'mono'>;
  /** When each frequent call was last recorded, by principal and text. */
  readonly #recordedAt = new Map<string, Millis>();

  constructor(node: Pick<MeshNode, 'record' | 'status'>, clock: Pick<Clock, 'mono'>) {
    this.#node = node;
    this.#clock = clock;
  }

  /**
   * Records a call in the timeline. Call it before the handler, so that a request that fails halfway is recorded too.
   */
  record(template: string, input: unknown, by: Principal, isFrequent = false): void {
    if (isDryRun(input)) return;
    const who = describePrincipal(by);
    if (isFrequent && (by.kind === 'agent' || !this.#isDue(`${by.kind} ${who} ${template}`))) return;
    const action = this.describe(template, input);
    this.#node.record({
      code: 'METHOD_CALLED',
      severity: 'info',
      text: printable(`${who} asked to ${action}${isFrequent ? ' (listed once an hour)' : ''}`),
      data: { author: by.name, authorKind: by.kind, authorNode: by.node },
    });
  }

  /**
   * Records in the timeline that a principal received a secret. The agent's own work reads keys often, so it is listed
   * only once an hour.
   */
  recordReveal({ what, code = 'SECRET_REVEALED' }: RevealRule, input: unknown, by: Principal): void {
    const secret = filledIn(what, input);
    const who = describePrincipal(by);
    const isOwnWork = by.kind === 'agent';
    if (isOwnWork && !this.#isDue(`${who} ${secret}`)) return;
    this.#node.record({
      code,
      severity: isOwnWork ? 'info' : 'notice',
      text: printable(`${who} received ${secret}`),
      data: { author: by.name, authorKind: by.kind, authorNode: by.node },
    });
  }

  /** Returns a call in the words of its `timeline` text. */
  describe(template: string, input: unknown): string {
    return filledIn(template, input, (value) => this.#nameOf(value));
  }

  /** Returns the node's name if the value is the ID of a node, and otherwise the value. */
  #nameOf(value: string): string {
    if (!value.startsWith(NODE_ID_PREFIX)) return value;
    return this.#node.status().nodes.find(({ aid }) => aid === value)?.name ?? value;
  }

  #isDue(key: string): boolean {
    const now = this.#clock.mono();
    if (now - (this.#recordedAt.get(key) ?? -Infinity) < HOUR) return false;
    if (this.#recordedAt.size >= REMEMBERED_MAX) this.#recordedAt.clear();
    this.#recordedAt.set(key, now);
    return true;
  }
}

function filledIn(template: string, input: unknown, textOf = (value: string): string => value): string {
  const fields = input as Readonly<Record<string, unknown>>;
  return template.replaceAll(/\{(\w+)\}/g, (_placeholder, field: string) =>
    [fields[field]]
      .flat()
      .map((value) => textOf(String(value)))
      .join(',')
      .slice(0, FIELD_CHARACTERS_MAX),
  );
}
