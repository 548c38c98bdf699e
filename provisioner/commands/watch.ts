/** `provision --watch`: scans the LAN repeatedly, and provisions the new machines that the owner's policy allows. */
import { dirname, join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { findAgentImages } from '#provisioner/agents/agent-images.ts';
import { scan } from '#provisioner/discover/scan.ts';
import type { HostRow } from '#provisioner/discover/sighting.ts';
import { escrowFolder, EscrowStore } from '#provisioner/escrow/escrow-store.ts';
import { colonizeHost } from '#provisioner/fleet/colonize-host.ts';
import { inParallel } from '#provisioner/fleet/fleet.ts';
import { outcomeDocument } from '#provisioner/fleet/outcome.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { adopted, keyOf, type Memory, reasonToWait, refused, seen } from '#provisioner/watch/memory.ts';
import { readMemory, writeMemory } from '#provisioner/watch/memory-file.ts';
import { decide, DEFAULT_MAKERS, passwordRecipients, WATCH_POLICIES, type Welcome } from '#provisioner/watch/policy.ts';
import { offlineMemberWith } from '#provisioner/fleet/replace.ts';
import { findSponsor, parallelOf } from './colonize.ts';
import type { NamedHost } from './reach.ts';
import { hostOfRow } from './scan.ts';
import { hostsOf } from './targets.ts';
import type { RunContext } from './run-context.ts';
import { chosenClass } from './options.ts';

const LOOK_MS = 10 * SECOND;

/** Scans and provisions repeatedly until the command is interrupted, or once with `--once`. */
export async function watchLan(
  invocation: Invocation,
  context: VerbContext,
  runContext: RunContext,
): Promise<ExitCode> {
  const watch = new Watch(invocation, context, runContext);
  // Ask for the sudo password now, because nobody may be at the terminal when the first machine appears.
  if (!invocation.flag('dryRun')) await runContext.reach.sharedSudoPassword();
  const every = invocation.value('every');
  while (!context.signal.aborted) {
    await watch.look();
    if (invocation.flag('once') && !context.signal.aborted) return EXIT.ok;
    await wait(typeof every === 'number' ? every : MINUTE, undefined, { signal: context.signal }).catch(
      () => undefined,
    );
  }
  return EXIT.interrupted;
}

/**
 * With `--accept-new`, refuses a login password, which would be sent to every machine that is tried. Only warns about a
 * sudo password, which goes only to machines that accepted the SSH key.
 */
function checkPasswords(
  invocation: Invocation,
  { policy, makers, invited }: Welcome<NamedHost>,
  { output }: VerbContext,
): void {
  if (!invocation.flag('acceptNew') && invocation.text('hostKeys') !== 'accept-new') return;
  const hasFile = (name: 'passwordFile' | 'sudoPasswordFile'): boolean =>
    invocation.text(name) !== undefined || invited.some((host) => host[name] !== null);
  if (hasFile('passwordFile') || invocation.flag('askPassword'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'with --watch and --accept-new, the password would be sent to every machine that appears',
      { next: 'Log in with a key, and give the password only for sudo: --ask-sudo-password or --sudo-password-file.' },
    );
  if (hasFile('sudoPasswordFile') || invocation.flag('askSudoPassword'))
    output.note(printable(`The sudo password goes to ${passwordRecipients(policy, makers)}.`));
}

/** The state of a running `provision --watch`. It does not repeat an unchanged message about a machine. */
class Watch {
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #run: RunContext;
  readonly #welcome: Welcome<NamedHost>;
  readonly #path: string;
  readonly #said = new Map<string, string>();
  #memory: Memory;

  constructor(invocation: Invocation, context: VerbContext, runContext: RunContext) {
    this.#invocation = invocation;
    this.#context = context;
    this.#run = runContext;
    const makers = invocation.texts('maker');
    const policy = WATCH_POLICIES.find((each) => each === invocation.text('policy')) ?? 'ask';
    this.#welcome = { policy, makers: makers.length === 0 ? DEFAULT_MAKERS : makers, invited: hostsOf(invocation) };
    checkPasswords(invocation, this.#welcome, context);
    if (policy === 'invited' && this.#welcome.invited.length === 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, '--policy invited needs at least one host', {
        next: 'Name the expected machines, or give --inventory FILE.',
      });
    this.#path = join(dirname(escrowFolder(context.env)), 'watch.json');
    const memory = readMemory(this.#path);
    if (memory === null) context.output.note(`${this.#path} is damaged; starting with an empty list of known machines`);
    this.#memory = memory ?? new Map();
  }

  /** Scans once and provisions the allowed machines. An error is reported, and ends only this round. */
  async look(): Promise<void> {
    const kept: Session[] = [];
    try {
      const sponsor = await findSponsor(this.#invocation, this.#context, this.#run, kept);
      const { rows } = await scan({
        timeoutMs: LOOK_MS,
        stay: false,
        sweep: this.#invocation.flag('sweep'),
        ownMeshTag: sponsor.meshId.slice(0, 16),
        memberArch: new Map(),
        signal: this.#context.signal,
        onRows: () => undefined,
      });
      this.#said.delete('appliance');
      this.#memory = seen(this.#memory, rows, Date.now());
      const wanted: { row: HostRow; host: NamedHost }[] = [];
      const members = rows.some(({ standing }) => standing === 'candidate') ? await sponsor.nodes() : [];
      for (const row of rows) {
        const host = await this.#judge(row, offlineMemberWith(row.mac, members) !== undefined);
        if (host !== null) wanted.push({ row, host });
      }
      await inParallel(wanted, parallelOf(this.#invocation), ({ row, host }) => this.#adopt(row, host, sponsor));
    } catch (error) {
      if (!isFault(error) || this.#invocation.flag('once')) throw error;
      if (!this.#context.signal.aborted) this.#say('appliance', null, 'waits', `cannot provision: ${error.message}`);
    } finally {
      if (!this.#invocation.flag('dryRun')) writeMemory(this.#path, this.#memory);
      for (const session of kept) await session.close();
    }
  }

  /** Returns the host to log in to if this machine should be provisioned now, and null otherwise. */
  async #judge(row: HostRow, isKnownBoard: boolean): Promise<NamedHost | null> {
    const key = keyOf(row);
    if (row.standing === 'pending') this.#say(key, row, 'pending', `${row.because}; \`robonet requests\` shows it`);
    if (row.standing !== 'candidate') return null;
    const reason = reasonToWait(this.#memory, key, Date.now(), isKnownBoard);
    if (reason !== undefined) {
      this.#say(key, row, 'left', reason);
      return null;
    }
    const decision = decide(row, this.#welcome);
    // A re-flashed board has a new host key, and is treated like any unknown machine. A named host keeps its key.
    const unknown = {
      ...hostOfRow(row, null),
      ...(isKnownBoard && { hostKeyAlias: `reflashed-${Date.now()}-${key}` }),
    };
    if (decision.kind === 'adopt') return decision.invited ?? unknown;
    if (decision.kind === 'leave') {
      this.#say(key, row, 'left', decision.why);
      return null;
    }
    if (!this.#run.asker.present) {
      this.#say(key, row, 'asks', `no terminal to ask on; run \`provision ${row.address}\` to add it`);
      return null;
    }
    if (
      await this.#run.asker.confirm(
        `Found ${printable(row.name ?? row.address)} (${row.address}, ${row.maker ?? 'maker unknown'}). Add it to the mesh?`,
      )
    )
      return unknown;
    this.#memory = refused(this.#memory, key, { retry: 'never', now: Date.now(), spread: 0 });
    return null;
  }

  async #adopt(row: HostRow, host: NamedHost, sponsor: Sponsor): Promise<void> {
    const key = keyOf(row);
    if (this.#invocation.flag('dryRun')) {
      this.#say(key, row, 'would-adopt', 'would be provisioned');
      return;
    }
    this.#say(key, row, 'adopting', 'is being provisioned');
    const decision = decide(row, this.#welcome);
    const isUnattended = decision.kind === 'adopt' && decision.invited === null && !this.#invocation.flag('verify');
    const outcome = await colonizeHost(this.#run.reach.bind(host), {
      images: findAgentImages(this.#invocation.text('agents') ?? null),
      sponsor: isUnattended ? sponsor.unattended() : sponsor,
      found: null,
      escrow: this.#invocation.flag('escrow') ? new EscrowStore(escrowFolder(this.#context.env)) : null,
      podman: this.#invocation.flag('podman'),
      nodeClass: chosenClass(this.#invocation),
      mayConfigure: () => Promise.resolve(this.#invocation.flag('configureHost')),
      dryRun: false,
      report: () => undefined,
      signal: this.#context.signal,
    });
    if (outcome.kind === 'failed') {
      const { message, next, code } = outcome.fault;
      // Retry after a missing or wrong sudo password, because the owner may soon supply the right one.
      const retry = code === ERROR_CODE.sudoPasswordRefused ? 'later' : outcome.fault.retry;
      if (!this.#context.signal.aborted)
        this.#memory = refused(this.#memory, key, { retry, now: Date.now(), spread: Math.random() });
      this.#say(key, row, 'refused', `${message} (${code}); ${next}`, outcomeDocument(outcome));
      return;
    }
    this.#memory = adopted(this.#memory, key);
    // On a provisioning node, the approval of `colonize on` already covers the machines that it provisions.
    const needsConfirmation =
      this.#invocation.flag('verify') && this.#context.env['ROBONET_COLONIZE_ROLE'] === undefined;
    if (outcome.kind === 'joined' && needsConfirmation) {
      const refusal = await sponsor.confirm([outcome.fingerprint], this.#context.signal);
      if (refusal !== null) this.#say(key, row, 'adopting', `is not confirmed yet: ${refusal}`);
    }
    if (!(await this.#removeKey(host)))
      this.#say(key, row, 'adopting', 'still accepts the SSH key; remove it from ~/.ssh/authorized_keys there');
    this.#say(
      key,
      row,
      'adopted',
      outcome.kind === 'joined' ? `is a member: ${outcome.fingerprint}` : 'is a member already',
      outcomeDocument(outcome),
    );
  }

  /**
   * Removes the SSH key of `--remove-key` from the host, so that the provisioning node does not keep root access to
   * every machine. Returns false if the key remains.
   */
  async #removeKey(host: NamedHost): Promise<boolean> {
    const key = this.#invocation.text('removeKey');
    if (key === undefined) return true;
    const encoded = /AAAA[A-Za-z0-9+/]{40,}/.exec(key)?.[0];
    if (encoded === undefined) return false;
    let session: Session | undefined;
    try {
      session = await this.#run.reach.bind(host).connect(this.#context.signal);
      const argv = ['sed', '-i', `\\,${encoded},d`, '.ssh/authorized_keys'];
      return (await session.run({ argv })).exitCode === 0;
    } catch (error) {
      if (isFault(error)) return false;
      throw error;
    } finally {
      await session?.close();
    }
  }

  #say(key: string, row: HostRow | null, event: string, text: string, outcome: object | null = null): void {
    if (this.#said.get(key) === text) return;
    this.#said.set(key, text);
    const { output } = this.#context;
    const who =
      row === null
        ? 'this machine'
        : `${row.name ?? row.address} (${row.address}${row.maker === null ? '' : `, ${row.maker}`})`;
    output.line(printable(`${who}: ${event === 'left' ? 'not provisioned: ' : ''}${text}`));
    output.document('watch', {
      at: Date.now(),
      event,
      address: row?.address ?? null,
      name: row?.name ?? null,
      mac: row?.mac ?? null,
      maker: row?.maker ?? null,
      text,
      outcome,
    });
  }
}
