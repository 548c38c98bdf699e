/** One round of the mishap suite: two mishaps, the owner's look at `status`, the cure, and the proof that nothing was lost. */
import { expect } from 'vitest';
import { createClient } from '#agent/api/client.ts';
import type { Advice } from '#core/errors/advice.ts';
import type { Rng } from '#core/random/random.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import type { Problem } from '../stage/documents.ts';
import { type Mishap, type Occurrence, pick } from './catalogue.ts';
import { FEATURE_USES, SECRET } from './features.ts';
import { type Mesh, attempt } from './mesh.ts';
import { drawMishaps, rngOf } from './seeds.ts';

const NOTICED_WITHIN_MS = 100_000;
const CURED_WITHIN_MS = 180_000;
const LOOK_EVERY_MS = 1_000;
/** The owner follows a next step only when the problem has not gone by itself for this long. */
const PATIENCE_MS = 8_000;
const FOLLOW_AGAIN_MS = 40_000;
/** Seeds follow each other so closely that a node is rightly called unstable, for a minute. That explains nothing, and only has to clear at the end. */
const AFTERMATH = 'NODE_UNSTABLE';

/** A command in a next step: between backquotes, or after a colon. */
const COMMAND = /(?:`|: |^)(sudo )?((?:robonet|systemctl) [^`;,(]+)/g;

type NodeProblem = Problem & Advice & { readonly node?: string | null };

const lineOf = ({ node, code, text, next }: NodeProblem): string => `${node ?? 'mesh'} ${code}: ${text} Next: ${next}`;
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export class MishapRounds {
  readonly #mesh: Mesh;
  readonly #say: (text: string) => void;
  /** Tags by feature. */
  readonly #acknowledged = new Map<string, string[]>(FEATURE_USES.map(({ name }) => [name, []]));
  #writes = 0;

  constructor(mesh: Mesh, say: (text: string) => void) {
    this.#mesh = mesh;
    this.#say = say;
  }

  async setUp(): Promise<void> {
    for (const feature of FEATURE_USES) await feature.setUp?.(this.#mesh);
    await this.#expectWorking([this.#mesh.laptop]);
    await this.#followStatus();
  }

  async run(seed: number): Promise<void> {
    const rng = rngOf(seed);
    const occurrences = await this.#strike(rng, seed);
    const victims = [...new Set(occurrences.map(({ victim }) => victim))];
    await this.#expectExplained(occurrences, pick(rng, [this.#mesh.laptop, ...victims.filter(({ isOn }) => isOn)]));
    // Space in the store can only be freed with a quorum, so the nodes come first.
    const quotaLast = (occurrence: Occurrence): number => Number(occurrence.text.includes('quota'));
    for (const { end } of occurrences.toReversed().sort((a, b) => quotaLast(a) - quotaLast(b))) await end?.();
    await this.#followStatus();
    await this.#expectWorking(victims);
    await this.#followStatus();
  }

  async expectNoProblemLeft(): Promise<void> {
    await waitFor('status reports nothing', { withinMs: CURED_WITHIN_MS, everyMs: LOOK_EVERY_MS }, async () => {
      const problems = await this.#problems(null);
      if (problems.length > 0) throw new Error(problems.map(lineOf).join('\n'));
      return true;
    });
  }

  /** Any pair, except one that destroys state on two nodes, which is beyond the redundancy of three voters. */
  async #strike(rng: Rng, seed: number): Promise<readonly Occurrence[]> {
    const order = (mishap: Mishap): number =>
      mishap.victim !== undefined || mishap.name.includes('quota')
        ? 0
        : mishap.name.startsWith('file')
          ? 1
          : mishap.takes === undefined
            ? 2
            : 3;
    const occurrences: Occurrence[] = [];
    let earlier: Mishap | undefined;
    for (const mishap of drawMishaps(rng).toSorted((a, b) => order(a) - order(b))) {
      const previous = occurrences[0]?.victim;
      const others = this.#mesh.pis.filter((pi) => pi !== previous);
      const candidates =
        earlier?.takes === 'agent'
          ? others
          : earlier?.takes === 'state' && mishap.takes === 'state'
            ? [previous!]
            : this.#mesh.pis;
      const victim = (await mishap.victim?.(this.#mesh)) ?? pick(rng, candidates);
      occurrences.push({ victim, ...(await mishap.strike(victim, this.#mesh, rng.fork(mishap.name))) });
      this.#say(`seed ${seed}: ${victim.name}: ${occurrences.at(-1)!.text}`);
      earlier = mishap;
    }
    return occurrences;
  }

  /** `status` on the laptop names each lasting mishap, and is not silent about a feature that does not work. */
  async #expectExplained(occurrences: readonly Occurrence[], user: Host): Promise<void> {
    for (const occurrence of occurrences) {
      const { victim, cause, advice = /\w/ } = occurrence;
      // A node that does not run, or has left the network because it cannot write, can only be reported as offline.
      const isHidden = occurrences.some(
        (other) => other !== occurrence && other.victim === victim && /power cut|frozen|read-only/.test(other.text),
      );
      if (cause === undefined || isHidden) continue;
      await this.#waitForProblem(
        `status names "${occurrence.text}" on ${victim.name}`,
        (problem) =>
          `${problem.node} ${problem.text}`.includes(victim.name) &&
          cause.test(problem.text) &&
          advice.test(problem.next),
      );
    }
    let failures = await this.#use(user, FEATURE_USES);
    await waitFor(
      `status explains what fails on ${user.name}`,
      { withinMs: NOTICED_WITHIN_MS, everyMs: LOOK_EVERY_MS },
      async () => {
        if (failures.size === 0 || (await this.#problems()).length > 0) return true;
        failures = await this.#use(
          user,
          FEATURE_USES.filter(({ name }) => failures.has(name)),
        );
        if (failures.size > 0) throw new Error(`status reports nothing, but: ${[...failures].join('\n')}`);
        return true;
      },
    );
  }

  async #waitForProblem(what: string, matches: (problem: NodeProblem) => boolean): Promise<void> {
    await waitFor(what, { withinMs: NOTICED_WITHIN_MS, everyMs: LOOK_EVERY_MS }, async () => {
      const problems = await this.#problems();
      if (!problems.some(matches)) throw new Error(problems.map(lineOf).join('\n') || 'no problems');
      return true;
    });
  }

  /** Runs the commands that `status` prints, until it reports no problem. */
  async #followStatus(): Promise<void> {
    const dueAt = new Map<string, number>();
    await waitFor(
      'the next steps clear every problem',
      { withinMs: CURED_WITHIN_MS, everyMs: LOOK_EVERY_MS },
      async () => {
        const problems = await this.#problems();
        for (const problem of problems) {
          expect(problem.code, `a mishap on one node must not disable a plugin everywhere: ${problem.text}`).not.toBe(
            'PLUGIN_DISABLED',
          );
          const key = `${problem.node} ${problem.code} ${problem.next}`;
          if (!dueAt.has(key)) dueAt.set(key, performance.now() + PATIENCE_MS);
          if (performance.now() < dueAt.get(key)!) continue;
          dueAt.set(key, performance.now() + FOLLOW_AGAIN_MS);
          await this.#follow(problem);
        }
        if (problems.length > 0) throw new Error(problems.map(lineOf).join('\n'));
        return true;
      },
    );
  }

  async #follow(problem: NodeProblem): Promise<void> {
    this.#say(`  following ${lineOf(problem)}`);
    const { laptop, pis } = this.#mesh;
    for (const [, sudo, command] of problem.next.matchAll(COMMAND)) {
      if (/\b[A-Z]{3,}\b|^robonet (node (forget|bar)|leave)/.test(command!)) continue;
      const remedy = problem.remedies?.find((each) => each.command === command);
      // Every node has returned by now.
      if (remedy !== undefined && remedy.assumesOff.length > 0) continue;
      const isLocal =
        sudo !== undefined ||
        /^(systemctl|robonet agent)/.test(command!) ||
        problem.next.includes(`on ${problem.node}`);
      const place = remedy?.node ?? (isLocal ? problem.node : undefined);
      const host = pis.find(({ name }) => name === place) ?? laptop;
      const { code, stderr } = await attempt(
        host,
        `printf %s '${SECRET}' | ${command}${command!.startsWith('robonet') ? ` || ${command} --yes` : ''}`,
      );
      this.#say(`    ${host.name}$ ${command}: exit ${code} ${stderr.trim()}`);
    }
  }

  /** Every feature works from each of `hosts`, and everything acknowledged so far can be read there. */
  async #expectWorking(hosts: readonly Host[]): Promise<void> {
    for (const host of hosts) {
      let pending = FEATURE_USES;
      await waitFor(
        `every feature works on ${host.name}`,
        { withinMs: CURED_WITHIN_MS, everyMs: LOOK_EVERY_MS },
        async () => {
          const failures = await this.#use(host, pending);
          pending = pending.filter(({ name }) => failures.has(name));
          if (failures.size === 0) return true;
          this.#say(`  not yet on ${host.name}: ${[...failures].join('; ').replaceAll('\n', ' ').slice(0, 400)}`);
          await this.#followStatus();
          throw new Error([...failures].join('\n'));
        },
      );
      await Promise.all(FEATURE_USES.map(async ({ name, read }) => read?.(host, this.#acknowledged.get(name)!)));
    }
  }

  /** Returns the error of each feature that did not work. */
  async #use(host: Host, features: typeof FEATURE_USES): Promise<Map<string, string>> {
    this.#writes += 1;
    const tag = `t${this.#writes}x`;
    const failures = new Map<string, string>();
    await Promise.all(
      features.map(({ name, use }) =>
        use(host, tag).then(
          () => this.#acknowledged.get(name)!.push(tag),
          (error: unknown) => failures.set(name, messageOf(error)),
        ),
      ),
    );
    return failures;
  }

  async #problems(ignored: string | null = AFTERMATH): Promise<readonly NodeProblem[]> {
    return (
      await createClient(this.#mesh.laptop.path('/run/robonet/agent.sock')).call('status.checked', {})
    ).problems.filter(({ severity, code }) => severity !== 'notice' && code !== ignored);
  }
}
