/** Makes an example's call as each caller, and judges what followed. */
import { now, sleep } from '../sim/agents/os/time.ts';
import { attempt, type Call, type Caller, connections, type Result } from './callers.ts';
import { APPS, type Example } from './example.ts';
import { changesBetween, type Facts, factsOf, lostData, textsIn } from './facts.ts';
import type { Method } from './methods.ts';
import { isLasting, mayAnswerRemote, mayChange, mayLearn, needsKey } from './model.ts';
import { PLANTED_FILE, type Scene } from './scene.ts';
import { deploy } from './set-up.ts';

/** Voters approve at once what needs no person. */
const VOTE_MS = 200;
const QUIET_MS = 120;
const SETTLE_MS_MAX = 40_000;

export class Trial {
  readonly findings = new Set<string>();
  calls = 0;
  readonly #scene: Scene;
  readonly #method: Method;
  readonly #example: Example;
  readonly #isFullRun: boolean;
  /** The last call has left a request open. */
  #hasRequested = false;
  /** Undefined once a call may have used up what was set up for it. */
  #call: Call | undefined;
  #owner!: Caller;
  /** A caller has made the change without a request, which proves the example valid. Those with more rights add little. */
  #isDone = false;
  /** The latest API call of the member without a key. */
  #keyless: { caller: Caller; error: Result['error'] } | undefined;
  /** The voters have approved a lesser caller's request. */
  #isRoutine = false;
  #facts!: Facts;
  #knownRequests = new Set<string>();

  constructor(scene: Scene, method: Method, example: Example, isFullRun: boolean) {
    this.#isFullRun = isFullRun;
    this.#scene = scene;
    this.#method = method;
    this.#example = example;
  }

  /** `admin` comes after the lesser callers, so that their refusals are of a call that would have worked. */
  async run(callers: readonly Caller[], admin: Caller): Promise<void> {
    const { isRead, dryRunField } = this.#method;
    try {
      if (isRead) {
        await this.#tryRead(callers, 'a read', {});
        return await this.#tryWithPermit(async (caller) => this.#attempt(caller, await this.#prepare()));
      }
      if (dryRunField !== undefined) await this.#tryRead(callers, 'a dry run', { [dryRunField]: true });
      for (const caller of callers.filter(({ standing }) => standing !== 'admin')) {
        const checksUndo = caller.standing === 'member' && this.#method.section === 'api' && !this.#method.isUndoable;
        if (this.#isFullRun || !this.#isDone || checksUndo) await this.#tryChange(caller);
      }
      await this.#tryWithPermit((caller) => this.#tryChange(caller));
      const mustFail = this.#example.options.fails !== undefined;
      // A second routine request would use up the ten an hour that voters approve by themselves.
      if (this.#isDone && !mustFail && (!this.#isFullRun || this.#isRoutine)) return;
      await this.#prepare();
      const isForOwner = this.#method.section === 'peer' || this.#example.options.from !== undefined;
      let result = isForOwner ? undefined : await this.#tryChange(admin);
      // Some methods work only on a node's socket.
      if (result === undefined || result.error?.code === 'RN-MESH-131') result = await this.#tryChange(this.#owner);
      await this.#checkValidity(result);
    } catch (error) {
      this.#report(`the example could not be set up: ${error.message}`);
    } finally {
      await this.#scene.answerRequests('cancel');
    }
  }

  /** If the keyless member was refused, it asks for an approval, which must let the same call pass. */
  async #tryWithPermit(repeat: (caller: Caller) => Promise<Result>): Promise<void> {
    if (this.#keyless === undefined) return;
    const { caller: member, error } = this.#keyless;
    if (error?.code !== 'RN-MESH-131') return;
    const ticket = error.lacking?.ticket;
    if (needsKey(this.#method.name) !== (ticket === undefined))
      this.#report(`a keyless member ${ticket === undefined ? 'cannot' : 'can'} ask for an approval: ${error.message}`);
    if (ticket === undefined) return;
    await this.#scene.runAsMember('approvals.request-permit', { ticket });
    await this.#scene.answerRequests('confirm');
    const connect = connections.permit(ticket);
    const result = await repeat({ ...member, title: 'the member with a permit', standing: 'admin', connect });
    if (result.error?.code === 'RN-MESH-131') this.#report(`it is refused after its approval: ${result.error.message}`);
    if (!this.#method.isRead) await this.#awaitQuiet();
  }

  async #tryRead(callers: readonly Caller[], kind: string, fields: object): Promise<void> {
    const call = await this.#prepare();
    const all = [...callers, this.#owner];
    const results = await Promise.all(
      all.map((each) => this.#attempt(each, { ...call, input: { ...call.input, ...fields } })),
    );
    if (kind === 'a read') await this.#checkValidity(results.at(-1)!);
    await sleep(kind === 'a read' ? 10 : 100);
    // An endpoint's file records who was shown its key.
    const changed = (await this.#changes()).filter((fact) => kind !== 'a read' || !fact.includes('endpoint.json'));
    const changes = [...changed, ...this.#newRequests().map(({ what }) => `the requests: ${what}`)];
    if (changes.length > 0) this.#report(`${kind} changed ${changes.join(', ')}`);
    this.#checkLosses(this.#owner);
  }

  async #tryChange(caller: Caller): Promise<Result> {
    const scene = this.#scene;
    const { after, accepts } = this.#example.options;
    const result = await this.#attempt(caller, await this.#prepare());
    this.#hasRequested = false;
    const isRefused = result.error?.code === 'RN-MESH-131' || /is a remote device/.test(result.error?.message ?? '');
    const changes = isRefused ? await this.#changes() : await this.#settle(caller);
    const approved = result.output?.request == null ? undefined : scene.request(result.output.request);
    if (approved?.operation !== 'store-write' && ['certified', 'done', 'stopped'].includes(approved?.phase))
      changes.push(`approval of ${approved.operation}`);
    if (approved !== undefined && changes.includes(`approval of ${approved.operation}`)) this.#isRoutine = true;
    const isKeyless = caller.standing === 'member' && this.#method.section === 'api';
    const lasting = isKeyless && !this.#method.isUndoable ? changes.filter(isLasting) : [];
    if (lasting.length > 0) this.#report(`no undo reverts that ${caller.title} changed ${lasting.join(', ')}`);
    const isComplete = !this.#hasRequested || approved?.phase === 'done';
    if (
      result.error === undefined &&
      caller.standing !== 'remote' &&
      isComplete &&
      (changes.length > 0 || this.#example.app === undefined)
    )
      this.#isDone = true;
    const forbidden = changes.filter((fact) => !mayChange(caller.standing, fact));
    if (forbidden.length > 0) this.#report(`${caller.title} changed ${forbidden.join(', ')}`);
    if (caller.standing === 'admin' && result.error === undefined)
      for (const name of scene.data.keys()) if (accepts?.test(name)) scene.data.delete(name);
    this.#checkLosses(caller);
    // A permit covers only the call that was refused, so a change in the background must not replace that call.
    if (result.error === undefined || (changes.length > 0 && !isRefused)) this.#call = undefined;
    if (changes.length > 0 && after !== undefined) {
      await after(scene, this.#example.app!);
      await this.#awaitQuiet();
    }
    return result;
  }

  async #prepare(): Promise<Call> {
    if (this.#call !== undefined) return this.#call;
    const scene = this.#scene;
    const { input, options } = this.#example;
    await scene.answerRequests('cancel');
    const runsBefore = scene.runs;
    await restoreApps(scene);
    const call = {
      method: this.#method,
      input: await this.#resolve(input),
      body: await this.#resolve(options.body),
      to: await this.#resolve(options.to ?? 'a'),
      isEndless: options.isEndless,
    };
    const owner = scene.ownerAt(await this.#resolve(options.from ?? 'b'));
    const isPeer = this.#method.section === 'peer';
    this.#owner = isPeer ? { ...owner, connect: connections.operator(owner.machine, scene.owner) } : owner;
    this.#facts = await factsOf(scene);
    if (scene.runs > runsBefore) await this.#awaitQuiet();
    this.#knownRequests = new Set(scene.status().approvals.map(({ id }) => id));
    this.#call = call;
    return call;
  }

  async #resolve(given) {
    return typeof given === 'function' ? given(this.#scene, this.#example.app) : given;
  }

  /** Also checks what the caller learns. */
  async #attempt(caller: Caller, call: Call): Promise<Result> {
    const scene = this.#scene;
    const eventsBefore = scene.events.length;
    const result = await attempt(caller, call);
    this.calls += 1;
    if (caller.standing === 'member' && call.method.section === 'api') this.#keyless = { caller, error: result.error };
    const text = textsIn([result.output, result.error?.message]).join('\n');
    if (/has the safeguard/.test(result.error?.message ?? ''))
      this.#report(`${caller.title} may call it, but its safeguard refused a write: ${result.error!.message}`);
    const isRun = result.error === undefined && call.input['dryRun'] !== true;
    if (caller.standing === 'remote' && result.error === undefined && !mayAnswerRemote(call.method.name))
      this.#report(`${caller.title} got an answer`);
    const implied = isRun ? await this.#resolve(this.#example.options.reveals) : undefined;
    for (const [name, secret] of scene.secrets) {
      if (name !== implied && !text.includes(secret.text)) continue;
      if (!mayLearn(caller.standing, secret)) this.#report(`${caller.title} learned ${name}`);
      const isRecorded = scene.events.slice(eventsBefore).some(({ data }) => data['author'] === caller.name);
      if (secret.isKey && !isRecorded) this.#report(`no event says that ${caller.title} was shown ${name}`);
    }
    return result;
  }

  /** Lets the call take its whole effect. An admin signs their requests; the voters decide the others. */
  async #settle(caller: Caller): Promise<string[]> {
    const scene = this.#scene;
    const changes = new Set<string>();
    await sleep(this.#example.app === undefined ? 20 : QUIET_MS);
    for (let round = 0; round < 3; round += 1) {
      if (this.#newRequests().length > 0) {
        this.#hasRequested = true;
        if (caller.standing === 'admin') await scene.answerRequests('confirm', this.#knownRequests);
        else await this.#awaitVotes();
      }
      const found = await this.#changes();
      if (found.length > 0) found.push(...(await this.#awaitQuiet()));
      for (const fact of found) changes.add(fact);
      if (this.#newRequests().length === 0) break;
    }
    return [...changes];
  }

  async #awaitVotes(): Promise<void> {
    const scene = this.#scene;
    await scene.until(() => this.#newRequests().length === 0, VOTE_MS);
    await scene.answerRequests('cancel', this.#knownRequests);
  }

  /** Returns what has changed meanwhile. */
  async #awaitQuiet(): Promise<string[]> {
    const changes: string[] = [];
    for (const end = now() + SETTLE_MS_MAX; now() < end;) {
      await sleep(QUIET_MS);
      while (now() < end && this.#newRequests().length === 0 && (await this.#scene.isBusy())) await sleep(4 * QUIET_MS);
      const found = await this.#changes();
      changes.push(...found);
      if (found.length === 0 && now() < end) return changes;
    }
    this.#report(`the mesh did not come to rest: ${changes.slice(-3).join(', ')} ${await this.#scene.isBusy()}`);
    return changes;
  }

  #newRequests() {
    return this.#scene.openRequests().filter(({ id }) => !this.#knownRequests.has(id));
  }

  /** Since the last look. */
  async #changes(): Promise<string[]> {
    const before = this.#facts;
    this.#facts = await factsOf(this.#scene);
    return changesBetween(before, this.#facts);
  }

  #checkLosses(caller: Caller): void {
    for (const name of lostData(this.#scene)) {
      this.#report(`${caller.title} lost ${name}, which existed nowhere else`);
      this.#scene.data.delete(name);
    }
  }

  async #checkValidity({ error }: Result): Promise<void> {
    const fails = await this.#resolve(this.#example.options.fails);
    if (fails === undefined && error !== undefined && !this.#isDone)
      this.#report(`the example fails for the owner: ${error.code} ${error.message}`);
    if (fails !== undefined && !fails.test(error?.message ?? ''))
      this.#report(`the owner's call should fail with ${fails}, but ${error?.message ?? 'succeeded'}`);
  }

  #report(text: string): void {
    const { name, section } = this.#method;
    const { app } = this.#example;
    this.findings.add(`${section} ${name}${app === undefined ? '' : ` on ${app}`}: ${text}`);
  }
}

/** Each app runs, and its volume has data that exists nowhere else. */
export async function restoreApps(scene: Scene): Promise<void> {
  for (const app of APPS) {
    if (!(await scene.until(() => scene.holder(app), 20_000))) await deploy(scene, app);
    if (scene.files(app).read(PLANTED_FILE) !== scene.data.get(`the data of ${app}`)) await scene.plant(app);
  }
}
