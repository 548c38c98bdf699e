/** This node's part of a rollout: it downloads the release, restarts with it, and keeps the outcome. */
import * as z from 'zod';
import { isOnline, quorumSurvives } from '#agent/features/cluster/members/public/rollout/rule.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFaultAmong } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { HOUR, SECOND } from '#core/time/time.ts';
import { EXECUTABLE } from '../install/executable.ts';
import { fetchFirst } from '../install/fetch.ts';
import type { Offer } from '../install/offer.ts';
import { hasPendingUpdate } from '../install/pending.ts';
import { type Installation, installation } from '../public/schemas.ts';
import type { ReleaseExchange } from '../install/release-exchange.ts';
import { whyNotInstalled } from '../install/rollout-step.ts';
import { trustedKeys } from '../install/trusted-keys.ts';
import { expectedOf } from '../install/update.ts';
import { describeUpdate } from '#agent/features/cluster/holds/public/interruptions.ts';
import { agentInstall } from './operation.ts';
import { hasFailed, isActive } from './participants.ts';
import { readRecords, type Rollout } from './records.ts';
import { isNewer, offerFor, verifyManifest } from './verify.ts';
import { watchTrial, working, workingNow } from './working.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { CUT_OFF } from '../install/trial-file.ts';
import { CUT_OFF_TRIALS_MAX } from '../public/limits.ts';

const RETRY_MS_MIN = 10 * SECOND;
const CANCELLED = 'it was cancelled';

const saved = installation.extend({
  rollout: z.string(),
  version: z.string(),
  before: working.optional(),
  /** True if the operation was cancelled after the download, so that the trial must fail. */
  isCancelled: z.boolean().optional(),
  /** The number of trials that were rolled back because this remote device reached no other node. */
  cutOffTrials: z.int().optional(),
});
type State = z.output<typeof saved>;

export class Installer {
  readonly #platform: Platform;
  readonly #releases: ReleaseExchange;
  readonly #file: StateFile;
  #state: State | undefined;
  /** True once this process has requested its restart, and the trial has therefore not begun yet. */
  #isExiting = false;
  /**
   * When a failed download is next tried (monotonic), and the delay after that. The operation ends with each failed
   * download, so that it does not lock this node while the source is unreachable.
   */
  #retry = { at: 0, delayMs: RETRY_MS_MIN };

  constructor(platform: Platform, releases: ReleaseExchange) {
    this.#platform = platform;
    this.#releases = releases;
    this.#file = platform.state.file({ name: 'installation.json', isCache: true });
    this.#state = this.#file.readJson((json) => saved.parse(json)).value ?? undefined;
  }

  get state(): Installation | undefined {
    return this.#state && { phase: this.#state.phase, detail: this.#state.detail };
  }

  /**
   * Starts to watch this node's apps during a trial. The returned function gives the reason why the trial should fail,
   * or null. Undefined unless a rollout's release is on trial.
   */
  watchTrial(): (() => string | null) | undefined {
    if (this.#state?.phase !== 'restarting' || this.#state.before === undefined) return undefined;
    const broken = watchTrial(this.#platform, this.#state.before);
    return () => (this.#state?.isCancelled === true ? CANCELLED : broken());
  }

  /**
   * Begins this node's step of a rollout, or reports on it. Any node can send the request, so this node checks in the
   * key-value store that its step has come.
   */
  async request(id: string): Promise<Installation> {
    const { authority, clock, members, stateDirectory } = this.#platform;
    const { version } = this.#ownTurn(id);
    this.#settle();
    if (hasPendingUpdate(stateDirectory)) return { phase: 'restarting', detail: 'the new agent is on trial' };
    if (!isNewer(version, buildIdentity.version)) return { phase: 'done', detail: '' };
    if (this.#state?.rollout !== id && this.#state?.phase !== 'restarting') {
      this.#retry = { at: 0, delayMs: RETRY_MS_MIN };
      this.#save({ rollout: id, version, phase: 'downloading', detail: '' });
    }
    const state = installation.parse(this.#state);
    if (state.phase === 'done') return { phase: 'skipped', detail: 'it was rolled back by hand' };
    if (state.phase === 'downloading' && clock.mono() >= this.#retry.at) {
      const { aid: node, name } = members.self();
      const operations = await this.#platform.use('operations');
      await operations.start({ kind: agentInstall.name, input: { node, name } }, authority.ofAgent('update'));
    }
    return state;
  }

  /** Performs one step of the operation: downloads and installs the release, or waits for its trial. */
  async advance(signal: AbortSignal): Promise<void> {
    const state = this.#state;
    if (state?.phase === 'downloading') return this.#install(state, signal);
    for (this.#settle(); this.#state?.phase === 'restarting'; this.#settle())
      await this.#platform.clock.sleep(SECOND, { signal });
  }

  cancel(): void {
    if (this.#state?.phase === 'downloading') this.#save({ ...this.#state, phase: 'failed', detail: CANCELLED });
    else if (this.#state?.phase === 'restarting') this.#save({ ...this.#state, isCancelled: true });
  }

  async #install(state: State, signal: AbortSignal): Promise<void> {
    const { clock, machine, members, node } = this.#platform;
    try {
      const offer = this.#verifiedOffer(this.#ownTurn(state.rollout));
      await this.#download(offer, signal);
      const before = await workingNow(this.#platform);
      await this.#requireNoHold(state.version, signal);
      // The rollout may have been cancelled or stopped during the download.
      this.#ownTurn(state.rollout);
      if (readRecords(this.#platform.store).turns.some(hasFailed))
        throw new Fault(ERROR_CODE.releaseDownloadFailed, 'the release has failed on another node');
      if (!quorumSurvives(members.self(), members.list()))
        throw new Fault(ERROR_CODE.releaseDownloadFailed, 'the mesh needs this node while another is offline');
      // Its trial would not show whether the release can reach the mesh.
      if (isRemote(members.self()) && expectedOf(node.status()) !== 'peers')
        throw new Fault(ERROR_CODE.releaseDownloadFailed, 'it waits for its link');
      signal.throwIfAborted();
      this.#isExiting = true;
      this.#save({ ...state, phase: 'restarting', detail: '', before });
      machine.use(EXECUTABLE).replace({ offer, expected: expectedOf(node.status()) });
    } catch (error) {
      this.#isExiting = false;
      signal.throwIfAborted();
      const isFinal = isFaultAmong(error, [
        ERROR_CODE.invalidReleaseSignature,
        ERROR_CODE.releaseForAnotherMachine,
        ERROR_CODE.noReleaseSigningKey,
        ERROR_CODE.cannotSelfUpdate,
      ]);
      const { delayMs } = this.#retry;
      this.#retry = { at: clock.mono() + delayMs, delayMs: nextBackoffMs(delayMs, 6 * HOUR) };
      if (this.#state?.rollout === state.rollout)
        this.#save({ ...state, phase: isFinal ? 'skipped' : 'downloading', detail: messageOf(error) });
      throw new Fault(ERROR_CODE.cannotSelfUpdate, messageOf(error), {
        cause: error,
        next: advise`See ${listing('update status')}.`,
      });
    }
  }

  /** Throws if a hold postpones the update. A program may have taken a hold during the download. */
  async #requireNoHold(version: string, signal: AbortSignal): Promise<void> {
    const platform = this.#platform;
    const interruption = { what: describeUpdate(version), isUnattended: readRecords(platform.store).isScheduled };
    const postponement = await (await platform.use('holds')).check(platform.members.self().aid, interruption, signal);
    if (postponement === null) return;
    this.#retry.delayMs = RETRY_MS_MIN;
    throw new Fault(ERROR_CODE.releaseDownloadFailed, `it waits for ${postponement.text}`);
  }

  #ownTurn(id: string): Rollout {
    const { rollout, turns } = readRecords(this.#platform.store);
    const { aid } = this.#platform.members.self();
    const isOwnTurn = turns.some((turn) => turn.node === aid && isActive(turn));
    if (rollout?.id !== id || !isOwnTurn)
      throw new Fault(ERROR_CODE.releaseDownloadFailed, 'no approved rollout has reached this node');
    return rollout;
  }

  #verifiedOffer(rollout: Rollout): Offer {
    this.#platform.machine.use(EXECUTABLE).checkReplaceable();
    const keys = trustedKeys();
    const offer = offerFor(verifyManifest(rollout, keys), process.arch, keys);
    if (offer?.version !== rollout.version)
      throw new Fault(
        ERROR_CODE.releaseForAnotherMachine,
        `the manifest has no signed agent ${rollout.version} for ${process.arch}`,
      );
    return offer;
  }

  /**
   * Downloads the release from a node that has it. Otherwise a voter, or as a last resort this node, relays it from the
   * source.
   */
  async #download(offer: Offer, signal: AbortSignal): Promise<void> {
    const { log, members, stateDirectory } = this.#platform;
    const copies = (await this.#releases.offers(offer.arch)).filter((each) => each.offer.digest === offer.digest);
    const voters = members.list().filter((node) => node.voter && !node.self && isOnline(node));
    const holders = [...copies.slice(0, 3).map(({ node }) => node), ...voters, members.self()];
    const read = this.#releases.download.bind(this.#releases);
    const note = (text: string): void => log('debug', `fetching release ${offer.version}: ${text}`);
    const onFailure = (cause: string | undefined): void => this.#reportDownload(cause);
    await fetchFirst([{ offer, holders }], { read, stateDirectory, note, onFailure, signal }, () => undefined);
  }

  /** Records the cause of a download that is failing, and clears it once data arrives again. */
  #reportDownload(cause: string | undefined): void {
    const state = this.#state;
    if (state?.phase !== 'downloading' || (cause === undefined) === (state.detail === '')) return;
    this.#save({ ...state, detail: cause ?? '' });
  }

  /** Records the outcome once the trial after the restart has ended. */
  #settle(): void {
    const { members, node, stateDirectory } = this.#platform;
    const state = this.#state;
    if (state?.phase !== 'restarting' || this.#isExiting || hasPendingUpdate(stateDirectory)) return;
    if (!isNewer(state.version, buildIdentity.version)) return this.#save({ ...state, phase: 'done' });
    const detail = whyNotInstalled(node, stateDirectory);
    const cutOffTrials = (state.cutOffTrials ?? 0) + 1;
    const mayBeLostLink = isRemote(members.self()) && detail.includes(CUT_OFF) && cutOffTrials < CUT_OFF_TRIALS_MAX;
    if (mayBeLostLink && state.isCancelled !== true)
      this.#save({ ...state, phase: 'downloading', detail, cutOffTrials });
    else this.#save({ ...state, phase: 'failed', detail });
  }

  #save(state: State): void {
    this.#state = { ...state, detail: state.detail.slice(0, 500) };
    this.#file.writeJson(this.#state);
  }
}
