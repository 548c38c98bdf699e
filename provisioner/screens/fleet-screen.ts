/**
 * Shows the progress of provisioning: a live line for each host on a terminal, plain lines elsewhere, and a final table. Only the table goes to stdout.
 * With `--json` nothing is drawn.
 */
import type { Output } from '#core/node/command-line/output.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { pad, printable, renderTable } from '#core/terminal/table.ts';
import type { FleetHost, HostEvent } from '#provisioner/fleet/colonize-host.ts';
import type { HostOutcome } from '#provisioner/fleet/outcome.ts';
import { describeStep } from '#provisioner/plan/describe.ts';
import type { LiveLines } from './live-lines.ts';

const UPGRADE_TEXTS = {
  available: 'runs another build of the agent: use --upgrade',
  planned: 'its agent would be upgraded',
  done: 'agent upgraded',
};

export class FleetScreen {
  readonly #output: Output;
  readonly #live: LiveLines;
  readonly #lines = new Map<string, string>();
  readonly #width: number;

  constructor(output: Output, live: LiveLines, hosts: readonly FleetHost[]) {
    this.#output = output;
    this.#live = live;
    this.#width = Math.max(...hosts.map((host) => host.label.length), 4);
    for (const host of hosts) this.#lines.set(host.label, 'waiting');
  }

  news(host: FleetHost, news: HostEvent): void {
    const text = newsText(news, this.#live.enabled || this.#output.verbose);
    if (news.kind === 'warning') this.#say(`${host.label}: note: ${text}`);
    else if (news.kind === 'undoing') this.#say(`${host.label}: ${text}`);
    else if (!this.#live.enabled && (this.#output.verbose ? news.kind !== 'sent' : isMilestone(news)))
      this.#say(`${host.label}: ${text}`);
    this.#lines.set(host.label, news.kind === 'sent' ? `sending  ${bar(news.bytes, news.bytesAll)}  ${text}` : text);
    this.#draw();
  }

  ended(outcome: HostOutcome): void {
    const paint = this.#output.notePalette;
    const text =
      outcome.kind === 'failed' ? paint.bad(`failed: ${outcome.fault.message}`) : paint.good(resultWord(outcome));
    if (!this.#live.enabled && (this.#output.verbose || outcome.kind === 'failed'))
      this.#say(`${outcome.label}: ${text} (${outcome.seconds.toFixed(1)} s)`);
    this.#lines.set(outcome.label, text);
    this.#draw();
  }

  close(): void {
    this.#live.clear();
  }

  #say(text: string): void {
    this.#live.above(printableLine(text));
  }

  #draw(): void {
    this.#live.show([...this.#lines].map(([label, text]) => `${pad(printable(label), this.#width)}  ${text}`));
  }
}

/** The table of results, then for each host that failed its cause and what to do. */
export function recapLines(outcomes: readonly HostOutcome[], output: Output): readonly string[] {
  const paint = output.palette;
  const rows = outcomes.map((outcome) => [
    printable(outcome.label),
    outcome.address ?? '-',
    outcome.kind === 'failed'
      ? paint.bad('failed')
      : outcome.kind === 'already-member'
        ? paint.dim(resultWord(outcome))
        : paint.good(resultWord(outcome)),
    `${outcome.seconds.toFixed(1)} s`,
    printable(detailOf(outcome)),
  ]);
  const table = renderTable(
    ['HOST', 'ADDRESS', 'RESULT', { heading: 'TIME', align: 'right' }, 'DETAILS'],
    rows,
    (text) => paint.bold(text),
  );
  const failures = outcomes.flatMap((outcome) =>
    outcome.kind === 'failed'
      ? [
          '',
          `${paint.bold(printable(outcome.label))}: ${printable(outcome.fault.message)}`,
          `  effect  ${outcome.fault.effect}`,
          `  next    ${outcome.fault.next}`,
          `  code    ${outcome.fault.code}`,
        ]
      : [],
  );
  return [...table, ...failures];
}

function resultWord(outcome: HostOutcome): string {
  switch (outcome.kind) {
    case 'joined':
      return 'joined';
    case 'already-member':
      return outcome.upgrade === 'done' ? 'upgraded' : 'already member';
    case 'planned':
      return 'planned';
    case 'undo-planned':
      return 'planned';
    case 'undone':
      return 'undone';
    case 'failed':
      return 'failed';
  }
}

function detailOf(outcome: HostOutcome): string {
  switch (outcome.kind) {
    case 'joined':
      return `${outcome.fingerprint}, ${outcome.name} in ${outcome.meshName}${outcome.escrow === null ? '; its next key is on the host' : '; next key in escrow'}`;
    case 'already-member':
      return `${outcome.fingerprint ?? ''}${outcome.meshName === null ? '' : ` in ${outcome.meshName}`}; ${memberDetail(outcome)}`;
    case 'planned':
      return `${outcome.steps.length} steps`;
    case 'undo-planned':
      return `${outcome.paths.length} paths to remove`;
    case 'undone':
      return [
        `${outcome.departed ? 'left the mesh; ' : ''}${outcome.removed.length} paths removed`,
        ...outcome.left.filter((what) => what.startsWith('/')).map((path) => `${path} remains`),
      ].join('; ');
    case 'failed':
      return outcome.fault.code;
  }
}

function memberDetail({ upgrade, replaced }: Extract<HostOutcome, { kind: 'already-member' }>): string {
  const details = [
    ...(replaced === undefined ? [] : [`replaced ${replaced}`]),
    ...(upgrade === null ? [] : [UPGRADE_TEXTS[upgrade]]),
  ];
  return details.join('; ') || 'nothing to do';
}

/** Whether an event is printed even without a terminal or `--verbose`. Only the slow steps are. */
function isMilestone(news: HostEvent): boolean {
  return (
    news.kind === 'waiting' ||
    (news.kind === 'step' && (news.step.kind === 'push-agent' || news.step.kind === 'upgrade-agent'))
  );
}

function newsText(news: HostEvent, numbered: boolean): string {
  switch (news.kind) {
    case 'phase':
    case 'warning':
    case 'waiting':
      return news.text;
    case 'step':
      return numbered ? `${news.index + 1}/${news.count} ${describeStep(news.step)}` : describeStep(news.step);
    case 'sent':
      return `${formatBytes(news.bytes)} of ${formatBytes(news.bytesAll)}  ${formatBytes(news.bytesPerSecond)}/s`;
    case 'undoing':
      return `rolling back: ${news.why}`;
  }
}

function bar(done: number, all: number): string {
  const width = 20;
  const full = Math.round((width * Math.min(done, all)) / Math.max(1, all));
  return `${'█'.repeat(full)}${'░'.repeat(width - full)}`;
}

function printableLine(text: string): string {
  return text
    .split(/(\u001b\[[0-9;]*m)/)
    .map((part) => (part.startsWith('\u001b[') ? part : printable(part)))
    .join('');
}
