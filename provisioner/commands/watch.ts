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
import { inParallel } from '#provisioner/fleet/fleet.ts';
import { outcomeDocument } from '#provisioner/fleet/outcome.ts';
import { describeStep } from '#provisioner/plan/describe.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import type { Session } from '#provisioner/ssh/session.ts';
import { adopt, type Newcomer } from '#provisioner/watch/adopt.ts';
import { adopted, keyOf, type Memory, reasonToWait, refused, seen, withoutPauses } from '#provisioner/watch/memory.ts';
import { readMemory, writeMemory } from '#provisioner/watch/memory-file.ts';
import { decide, DEFAULT_MAKERS, isMadeBy, WATCH_POLICIES, type Welcome } from '#provisioner/watch/policy.ts';
import { type Proofs, readProofs } from '#provisioner/watch/proofs.ts';
import { ADOPTION_BEGUN, SECRET_LEFT } from '#provisioner/watch/wording.ts';
import { offlineMemberWith } from '#provisioner/fleet/replace.ts';
import { findSponsor, parallelOf } from './colonize.ts';
import type { NamedHost } from './reach.ts';
import { hostOfRow } from './scan.ts';
import { hostsOf } from './targets.ts';
import type { RunContext } from './run-context.ts';
import { chosenClass } from './options.ts';

const LOOK_MS = 10 * SECOND;

/** A machine to provision now. */
interface Chosen extends Pick<Newcomer, 'chosenBy'> {
  readonly row: HostRow;
  readonly host: NamedHost;
}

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

/** Checks the options of a watch that accepts new host keys, and so logs in to machines that it cannot identify. */
function checkUnknownHosts(invocation: Invocation, { invited }: Welcome<NamedHost>, { output }: VerbContext): void {
  const hasFile = (name: 'passwordFile' | 'sudoPasswordFile'): boolean =>
    invocation.text(name) !== undefined || invited.some((host) => host[name] !== null);
  if (hasFile('passwordFile') || invocation.flag('askPassword'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'with --watch and --accept-new, the password would be sent to every machine that appears',
      { next: 'Log in with a key, and give the password only for sudo: --ask-sudo-password or --sudo-password-file.' },
    );
  if (invocation.text('cardKey') !== undefined) return;
  if (invocation.flag('verify'))
    output.note('With --accept-new, --verify confirms no machine. Cards can prove themselves with --card-key.');
  if (hasFile('sudoPasswordFile') || invocation.flag('askSudoPassword'))
    output.note('Without --card-key, only a machine that you confirm at this terminal gets the sudo password.');
}

/** The state of a running `provision --watch`. It does not repeat an unchanged message about a machine. */
class Watch {
  readonly #invocation: Invocation;
  readonly #context: VerbContext;
  readonly #run: RunContext;
  readonly #welcome: Welcome<NamedHost>;
  readonly #path: string;
  readonly #said = new Map<string, string>();
  /** The members that are known to have nothing left of the key line that this watch could remove. */
  readonly #finished = new Set<string>();
  #memory: Memory;
  #proofs: Proofs;

  constructor(invocation: Invocation, context: VerbContext, runContext: RunContext) {
    this.#invocation = invocation;
    this.#context = context;
    this.#run = runContext;
    const makers = invocation.texts('maker');
    const policy = WATCH_POLICIES.find((each) => each === invocation.text('policy')) ?? 'ask';
    this.#welcome = { policy, makers: makers.length === 0 ? DEFAULT_MAKERS : makers, invited: hostsOf(invocation) };
    if (runContext.reach.acceptsNewHostKeys) checkUnknownHosts(invocation, this.#welcome, context);
    this.#proofs = this.#readProofs();
    if (policy === 'invited' && this.#welcome.invited.length === 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, '--policy invited needs at least one host', {
        next: 'Name the expected machines, or give --inventory FILE.',
      });
    this.#path = join(dirname(escrowFolder(context.env)), 'watch.json');
    const memory = readMemory(this.#path);
    if (memory === null) context.output.note(`${this.#path} is damaged; starting with an empty list of known machines`);
    this.#memory = memory ?? new Map();
    // The owner may have restarted the watch with another key line, user or password.
    if (this.#proofs.cardSecret !== undefined) this.#memory = withoutPauses(this.#memory);
  }

  #readProofs(): Proofs {
    return readProofs(this.#invocation.text('cardKey'), this.#invocation.text('confirmedHosts'));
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
      const proofs = this.#readProofs();
      if (proofs.hostKeys.join() !== this.#proofs.hostKeys.join()) this.#memory = withoutPauses(this.#memory);
      this.#proofs = proofs;
      const wanted: Chosen[] = [];
      const members = rows.some(({ standing }) => standing === 'candidate') ? await sponsor.nodes() : [];
      for (const row of rows) {
        const chosen = await this.#judge(row, offlineMemberWith(row.mac, members) !== undefined);
        if (chosen !== null) wanted.push(chosen);
      }
      await inParallel(wanted, parallelOf(this.#invocation), (chosen) => this.#adopt(chosen, sponsor));
    } catch (error) {
      if (!isFault(error) || this.#invocation.flag('once')) throw error;
      if (!this.#context.signal.aborted) this.#say('appliance', null, 'waits', `cannot provision: ${error.message}`);
    } finally {
      if (!this.#invocation.flag('dryRun')) writeMemory(this.#path, this.#memory);
      for (const session of kept) await session.close();
    }
  }

  /** Returns how to log in to this machine if it should be provisioned now, and null otherwise. */
  async #judge(row: HostRow, isKnownBoard: boolean): Promise<Chosen | null> {
    const key = keyOf(row);
    if (row.standing === 'pending') this.#say(key, row, 'pending', `${row.because}; \`robonet requests\` shows it`);
    if (row.standing === 'member') return this.#judgeMember(row);
    if (row.standing !== 'candidate') return null;
    this.#finished.delete(key);
    const reason = reasonToWait(this.#memory, key, Date.now(), isKnownBoard);
    if (reason !== undefined) {
      this.#say(key, row, 'left', reason);
      return null;
    }
    const decision = decide(row, this.#welcome);
    // A re-flashed board has a new host key, and so has a card at an address that an impostor had before. The key that
    // such a machine shows is therefore pinned only for this attempt. A named host keeps its key.
    const mayBeCard = this.#proofs.cardSecret !== undefined && this.#run.reach.acceptsNewHostKeys;
    const unknown = {
      ...hostOfRow(row, null),
      ...((isKnownBoard || mayBeCard) && { hostKeyAlias: `new-${Date.now()}-${key}` }),
    };
    if (decision.kind === 'adopt')
      return { row, host: decision.invited ?? unknown, chosenBy: decision.invited === null ? 'policy' : 'name' };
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
      return { row, host: unknown, chosenBy: 'person' };
    this.#memory = refused(this.#memory, key, { retry: 'never', now: Date.now(), spread: 0 });
    return null;
  }

  /**
   * A card keeps the secret if it, or the provisioning node, fails just after it has joined. Only a login shows that, so
   * each member is tried until it has refused the key, has shown no proof, or has been finished.
   */
  #judgeMember(row: HostRow): Chosen | null {
    const key = keyOf(row);
    const mayHaveSecret = this.#proofs.cardSecret !== undefined && row.sshBanner !== null && !this.#finished.has(key);
    const decision = decide(row, this.#welcome);
    if (!mayHaveSecret || decision.kind !== 'adopt' || this.#invocation.flag('dryRun')) return null;
    const alias = this.#run.reach.acceptsNewHostKeys && { hostKeyAlias: `new-${Date.now()}-${key}` };
    return { row, host: decision.invited ?? { ...hostOfRow(row, null), ...alias }, chosenBy: 'policy' };
  }

  async #adopt({ row, host, chosenBy }: Chosen, sponsor: Sponsor): Promise<void> {
    const key = keyOf(row);
    const invocation = this.#invocation;
    const { env, signal } = this.#context;
    if (invocation.flag('dryRun')) {
      this.#say(key, row, 'would-adopt', 'would be provisioned');
      return;
    }
    const isMember = row.standing === 'member';
    if (!isMember) this.#say(key, row, 'adopting', ADOPTION_BEGUN);
    let hostKey: string | undefined;
    const newcomer: Newcomer = {
      host: this.#run.reach.bind(host, ({ fingerprint }) => {
        hostKey = fingerprint;
      }),
      hostKey: () => hostKey,
      isHostKeyChecked: !this.#run.reach.acceptsNewHostKeys,
      chosenBy,
    };
    const { outcome, isProven, leftovers } = await adopt(newcomer, {
      sponsor,
      proofs: this.#proofs,
      needsProof: isMember || this.#welcome.policy === 'prepared',
      trustsKnownHosts: !isMember && invocation.flag('verify'),
      removedKey: invocation.text('removeKey'),
      images: findAgentImages(invocation.text('agents') ?? null),
      found: null,
      escrow: invocation.flag('escrow') ? new EscrowStore(escrowFolder(env)) : null,
      podman: invocation.flag('podman'),
      nodeClass: chosenClass(invocation),
      mayConfigure: () => Promise.resolve(invocation.flag('configureHost')),
      dryRun: false,
      report: (_host, news) => {
        if (news.kind !== 'step') return;
        this.#document(row, 'step', describeStep(news.step), null, {
          step: news.step.kind,
          progress: news.index / news.count,
        });
      },
      signal,
    });
    const result = { ...outcomeDocument(outcome), hostKey, isProven, leftovers };
    if (outcome.kind === 'failed' && isMember) {
      const { message, code, retry } = outcome.fault;
      if (isProven)
        this.#say(key, row, 'refused', `${SECRET_LEFT}: ${message}`, { ...result, leftovers: [SECRET_LEFT] });
      else if (code === ERROR_CODE.hostUnproven || retry === 'never') this.#finished.add(key);
      return;
    }
    if (outcome.kind === 'failed') {
      const { message, next, code } = outcome.fault;
      const retry = this.#retryOf(outcome.fault, row);
      if (!signal.aborted) this.#memory = refused(this.#memory, key, { retry, now: Date.now(), spread: Math.random() });
      this.#say(key, row, 'refused', `${message} (${code}); ${next}`, result);
      return;
    }
    this.#memory = adopted(this.#memory, key);
    if (leftovers.length === 0) this.#finished.add(key);
    // On a provisioning node, the approval of `colonize on` already covers the machines that prove themselves.
    if (outcome.kind === 'joined' && isProven && env['ROBONET_COLONIZE_ROLE'] === undefined) {
      const refusal = await sponsor.confirm([outcome.fingerprint], signal);
      if (refusal !== null) this.#say(key, row, 'adopting', `is not confirmed yet: ${refusal}`);
    }
    for (const text of leftovers) this.#say(key, row, 'adopting', text);
    const text = outcome.kind === 'joined' ? `is a member: ${outcome.fingerprint}` : 'is a member already';
    this.#say(key, row, 'adopted', text, result);
  }

  /** Returns how soon to retry. The owner may soon supply the right sudo password, or write the card again. */
  #retryOf({ code, retry }: Fault, row: HostRow): Fault['retry'] {
    const mayBeCard = this.#proofs.cardSecret !== undefined && isMadeBy(row, this.#welcome.makers);
    return code === ERROR_CODE.sudoPasswordRefused || (code === ERROR_CODE.loginRefused && mayBeCard) ? 'later' : retry;
  }

  #say(key: string, row: HostRow | null, event: string, text: string, outcome: object | null = null): void {
    if (this.#said.get(key) === text) return;
    this.#said.set(key, text);
    const who =
      row === null
        ? 'this machine'
        : `${row.name ?? row.address} (${row.address}${row.maker === null ? '' : `, ${row.maker}`})`;
    this.#context.output.line(printable(`${who}: ${event === 'left' ? 'not provisioned: ' : ''}${text}`));
    this.#document(row, event, text, outcome);
  }

  #document(row: HostRow | null, event: string, text: string, outcome: object | null, more: object = {}): void {
    this.#context.output.document('watch', {
      at: Date.now(),
      event,
      address: row?.address ?? null,
      name: row?.name ?? null,
      mac: row?.mac ?? null,
      maker: row?.maker ?? null,
      text,
      outcome,
      ...more,
    });
  }
}
