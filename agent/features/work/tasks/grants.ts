/** The approved grants on this node: for a skill until revoked, or for one run. */
import { isDeepStrictEqual } from 'node:util';
import { accountedTo } from '#agent/platform/contract/activity.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { findAccount, unwritableFolder } from '#agent/platform/sandbox/accounts.ts';
import type { SandboxCommand } from '#agent/platform/sandbox/sandbox.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type RunIdentity, identifyRun, QUOTING_VERSION } from './public/run-identity.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { type Privileges, type SkillGrant, skillGrant } from './public/order.ts';
import { notAnswered } from './public/peers.ts';
import { commandFor } from './skills.ts';
import type { TaskOrder } from './public/task.ts';

export type Access = Pick<SandboxCommand, 'grant' | 'secrets'> & Partial<Pick<TaskOrder, 'command' | 'isSkill'>>;

/** The outcome of a skill's grant that needs no warning. */
export const GRANTED = 'granted';

export class Grants {
  readonly #platform: Platform;
  readonly #file: StateFile;
  readonly #runs = new Map<string, Privileges & RunIdentity & { readonly from: string; usedBy?: string }>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'skill-grants.json' });
    // Grants end when the node leaves its mesh, because the next mesh that it joins has not approved them.
    platform.node.onEvent(({ code }) => {
      if (code.startsWith('LEFT') && this.#file.isInUse) this.#file.remove();
    });
  }

  list(): SkillGrant[] {
    return this.#file.readJson((json) => skillGrant.array().parse(json)).value ?? [];
  }

  /** Collects the skill grants of the nodes in `on`, or of all nodes if it is empty. */
  async gather(
    on: readonly string[],
    signal: AbortSignal,
  ): Promise<{ grants: (SkillGrant & { node: string })[]; unreached: string[] }> {
    const { members, rpc } = this.#platform;
    const nodes = on.length === 0 ? members.list() : on.map((name) => members.find(name));
    const found = await Promise.all(
      nodes.map(async ({ aid, name }) => ({
        name,
        grants: await rpc.call(aid, 'tasks.skill-grants', {}, { signal }).catch(notAnswered),
      })),
    );
    return {
      grants: found.flatMap(({ name, grants }) => (grants ?? []).map((grant) => ({ ...grant, node: name }))),
      unreached: found.filter(({ grants }) => grants === null).map(({ name }) => name),
    };
  }

  grantRun(run: Privileges & RunIdentity, from: string): string {
    if (run.grant.user !== undefined) findAccount(run.grant.user);
    this.#runs.set(run.digest, { ...run, from });
    systemClock.after(LIMITS.runGrantMs, () => this.#runs.delete(run.digest)).unref();
    return 'granted for one run';
  }

  grantSkill(skill: string, { grant, secrets }: Privileges): string {
    if (grant.user !== undefined) findAccount(grant.user);
    this.#replace(skill, [{ skill, command: this.#commandOf(skill), grant, secrets }]);
    const folder = unwritableFolder(grant);
    return folder === undefined ? GRANTED : `${GRANTED}, but the skill cannot write to ${folder}`;
  }

  revokeSkill(skill: string): string {
    this.#replace(skill, []);
    return 'revoked';
  }

  async accessFor(order: TaskOrder, from: string): Promise<Access> {
    const privileges = order.grantToken === undefined ? this.#forSkill(order) : this.#forRun(order, from);
    if (privileges === undefined) return {};
    // The command is resolved now, so that a later change of settings cannot replace the command that was checked.
    const command = commandFor(order, this.#platform.settings.skills);
    const { activity, authority } = this.#platform;
    activity.record(from, 'secrets', {
      ...accountedTo(authority.ofPeer(from, order.proof)),
      count: Object.keys(privileges.secrets).length,
    });
    const secrets: Record<string, string> = {};
    for (const [variable, name] of Object.entries(privileges.secrets))
      secrets[variable] = await (
        await this.#platform.use('secrets')
      ).read(name, order.isSkill === true ? `skill ${order.command[0] ?? ''}` : 'task');
    return { grant: privileges.grant, secrets, command, isSkill: false };
  }

  #forRun(order: TaskOrder, from: string): Privileges {
    const { command, digest } = identifyRun(order);
    // In a mesh that is not finalized, clients request the command without quotes.
    const unquoted = identifyRun(order, QUOTING_VERSION - 1).command;
    const run = this.#runs.get(digest);
    const attempt = `${order.id}/${String(order.attempt)}`;
    const isGranted = run?.from === from && [command, unquoted].includes(run.command);
    if (isGranted) run.usedBy ??= attempt;
    if (!isGranted || run.usedBy !== attempt)
      throw new Fault(ERROR_CODE.invalidTask, 'this node has no unused grant for this command', {
        next: 'Run the command again to request a new one.',
      });
    return run;
  }

  #forSkill({
    command: [name = ''],
    isSkill,
    environment,
    files = [],
    outputs = [],
    fromStore = [],
  }: TaskOrder): Privileges | undefined {
    const granted = isSkill === true ? this.list().find(({ skill }) => skill === name) : undefined;
    if (granted === undefined) return undefined;
    if (!isDeepStrictEqual(granted.command, this.#commandOf(name)))
      throw new Fault(ERROR_CODE.invalidTask, `the command of skill ${name} has changed since its grant`, {
        next: inTerminal(`Run \`robonet task grant ${name}\` again, or revoke it.`),
      });
    // Each of these options would let a caller use the privileges for something other than the skill.
    if (
      Object.keys(environment).length + files.length + fromStore.length > 0 ||
      (outputs.length > 0 && granted.grant.workdir !== undefined)
    )
      throw new Fault(
        ERROR_CODE.invalidTask,
        `skill ${name} has a grant, so it accepts no --env or --file, and no --output from a granted working directory`,
        {
          next: 'Use arguments, standard input and standard output.',
        },
      );
    return granted;
  }

  #commandOf(skill: string): readonly string[] {
    return commandFor({ command: [skill], isSkill: true }, this.#platform.settings.skills);
  }

  #replace(name: string, grants: readonly SkillGrant[]): void {
    this.#file.writeJson([...this.list().filter(({ skill }) => skill !== name), ...grants]);
  }
}
