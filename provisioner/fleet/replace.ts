/** Lets a new host take the place of a member that is gone. That closes the member's identity for good, so it needs the user's consent. */
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { confirmIntervalMs, confirmTimeoutMs } from '#provisioner/execute/limits.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { serialQueue } from './fleet.ts';

const REQUESTS_POLL_MS = 2 * SECOND;

export interface Newcomer {
  readonly label: string;
  readonly hostname: string;
  /** The host's fingerprint; null if it has not joined, as in a dry run. */
  readonly fingerprint: string | null;
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

export interface Replacer {
  /** Whether `--replace` was given. Hosts that are already members are then checked too. */
  readonly isRequested: boolean;
  /**
   * Lets the host replace the offline node with its host name or MAC address, if the user agrees. Resolves with the
   * host's new name, or undefined if it replaced no node.
   */
  replace(
    sponsor: Pick<
      Sponsor,
      'nodes' | 'sees' | 'close' | 'onlyCopiesOn' | 'dependenciesOf' | 'planRestore' | 'restore' | 'waitingRequests'
    >,
    host: Newcomer,
  ): Promise<string | undefined>;
}

type Member = Awaited<ReturnType<Sponsor['nodes']>>[number];

const isOffline = ({ liveness }: Member): boolean => liveness !== 'up' && liveness !== 'suspect';

export const offlineMemberWith = (mac: string | null, members: readonly Member[]): Member | undefined =>
  members.find((member) => isOffline(member) && member.capabilities?.macs?.includes(mac ?? '') === true);

/**
 * Waits for a command of the sponsor, and names each request for which it waits. Without an admin's key, its steps need
 * approvals, and the user does not see its output.
 */
async function announcingRequests<Result>(
  command: Promise<Result>,
  sponsor: Pick<Sponsor, 'waitingRequests'>,
  note: Newcomer['note'],
): Promise<Result> {
  const ended = new AbortController();
  const { signal } = ended;
  const announce = async (): Promise<void> => {
    const polls = new Map<string, number>();
    while (await wait(REQUESTS_POLL_MS, true, { signal }).catch(() => false))
      for (const id of await sponsor.waitingRequests(signal)) {
        polls.set(id, (polls.get(id) ?? 0) + 1);
        // An admin's own requests are open for a moment too.
        if (polls.get(id) === 2)
          note(`Waiting for approval. Run \`robonet approve ${id}\` as an admin or on another voter.`);
      }
  };
  const [result] = await Promise.all([command.finally(() => ended.abort()), announce()]);
  return result;
}

export function createReplacer(
  isRequested: boolean,
  confirm: (question: string) => Promise<boolean>,
  dryRun: boolean,
): Replacer {
  // Closing a voter changes the voters, which happens one at a time.
  const inTurn = serialQueue();
  const replace: Replacer['replace'] = async (sponsor, { label, hostname, fingerprint, note, signal }) => {
    const refusal = (why: string, next: string): Fault =>
      new Fault(ERROR_CODE.replacementFailed, `${label} ${why}`, {
        next,
        ...(dryRun && { effect: 'Nothing was changed.' }),
      });
    const nodes = await sponsor.nodes();
    const own = nodes.find((node) => node.fingerprint === fingerprint);
    // A host that joins under a member's name gets a suffix.
    const names = [hostname, hostname.split('.')[0] ?? ''].map((name) => name.toLowerCase());
    const old = nodes.find(
      ({ name }) =>
        names.includes(name.toLowerCase()) &&
        (fingerprint === null || own?.name.toLowerCase().startsWith(`${name.toLowerCase()}-`) === true),
    );
    const restore = async (aid: string): Promise<void> => {
      const failures = await inTurn(() => announcingRequests(sponsor.restore(aid, signal), sponsor, note));
      if (failures.length === 0) return;
      const details = { effect: 'It is a member.', next: printable(failures.join(' ')) };
      throw new Fault(ERROR_CODE.replacementFailed, `${label} is only partly restored`, details);
    };
    const hasOfflineNamesake = old !== undefined && isOffline(old);
    const isKnownBoard = own?.capabilities?.macs?.some((mac) => offlineMemberWith(mac, nodes) !== undefined) === true;
    const steps = isKnownBoard && !hasOfflineNamesake ? await sponsor.planRestore(own.aid, signal) : null;
    if (own !== undefined && steps !== null) {
      const question = printable(`${label} is a known board. Restoring it would ${steps.join('; ')}.`);
      if (dryRun || !(isRequested || (await confirm(`${question} Have you re-flashed it?`)))) {
        note(`${question} If you have re-flashed it, run \`robonet node restore ${own.name}\``);
        return undefined;
      }
      await restore(own.aid);
      return (await sponsor.sees(own.fingerprint))?.name;
    }
    if (old === undefined) {
      if (isRequested)
        note(
          `it replaces no member, because no other has its host name ${hostname}${own === undefined ? '; its board is compared once it has joined' : ' or its board'}`,
        );
      return undefined;
    }
    if (!hasOfflineNamesake) {
      if (isRequested)
        throw refusal(
          `cannot replace ${old.name}, which is online`,
          'Switch the old machine off and try again, or rename this host.',
        );
      return undefined;
    }
    const whom = `${old.name} (${old.fingerprint})`;
    const onlyCopies = await sponsor.onlyCopiesOn(old.aid, signal);
    if (onlyCopies !== null) note(`${printable(onlyCopies)}; keep its disks connected`);
    for (const text of await sponsor.dependenciesOf(old.aid, signal)) note(`without ${old.name}: ${printable(text)}`);
    const warning = onlyCopies === null ? '' : ` ${printable(onlyCopies)}.`;
    if (dryRun || own === undefined) {
      note(
        isRequested
          ? `it would replace ${whom}, whose identity would be closed for good`
          : `the offline member ${whom} has its name; see --replace`,
      );
      return undefined;
    }
    const command = isKnownBoard
      ? `robonet node restore ${own.name}`
      : `robonet node close ${old.name} --replaced-by ${own.name}`;
    if (
      !isRequested &&
      !(await confirm(
        `${whom} is offline.${warning} Does ${label} replace it? It gets its vote, secrets and apps, if need be from the backup. The old machine can then never return under that identity.`,
      ))
    ) {
      note(
        `it is named ${own.name}, because the offline member ${old.name} has its name; if it replaces that, run \`${command}\``,
      );
      return undefined;
    }
    const why = await inTurn(() => announcingRequests(sponsor.close(old.aid, own.aid, signal), sponsor, note));
    if (why !== null)
      throw refusal(
        `is a member, but replacing ${old.name} was not confirmed: ${why}`,
        `Check \`robonet requests\`, or run \`${command}\`.`,
      );
    for (
      const deadline = performance.now() + confirmTimeoutMs;
      performance.now() < deadline;
      await wait(confirmIntervalMs)
    ) {
      const { name = own.name } = (await sponsor.sees(own.fingerprint)) ?? {};
      if (name === own.name) continue;
      await restore(own.aid);
      note(`it replaced ${whom}; run \`robonet apply\` with your file to restore packages and files`);
      return name;
    }
    throw refusal(`replaced ${whom}, but is still named ${own.name}`, 'Check `robonet nodes` in a minute.');
  };
  return {
    isRequested,
    replace: (sponsor, host) =>
      replace(sponsor, host).catch((error: unknown) => {
        if (
          !isFault(error) ||
          error.code === ERROR_CODE.replacementFailed ||
          (dryRun && (isRequested || host.signal.aborted))
        )
          throw error;
        // The host has joined, whatever this error says about its effect.
        if (error.code === ERROR_CODE.provisionInterrupted)
          throw new Fault(error.code, error.message, { effect: `${host.label} joined and stays a member.` });
        if (isRequested)
          throw new Fault(
            ERROR_CODE.replacementFailed,
            `${host.label} is a member, but its replacement was not confirmed: ${error.message}`,
          );
        host.note(`could not check whether it replaces a member: ${error.message}`);
        return undefined;
      }),
  };
}
