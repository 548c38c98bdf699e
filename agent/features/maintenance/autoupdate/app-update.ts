/** One unattended update of an app. It is an ordinary deployment, so a version that fails is undone with its data. */
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Containers, ImagePin } from '#agent/platform/workloads/container-spec.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { RunResult } from './public/schemas.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { type AppRecord, type Records, UNCHECKED } from './records.ts';
import { Schedules } from './schedules.ts';
import { hasEnded } from '#agent/features/deploy/services/public/deployment.ts';
import { followDeployment } from '#agent/features/deploy/services/public/follow-deployment.ts';

type Candidate = AppRecord['available'][number] & ImagePin;
type Version = OutputOf<Api['services.versions']>[number];

/**
 * Image build dates before this time are ignored. Reproducible builds state a fixed date from before container images
 * existed.
 */
const EARLIEST_BUILD = Date.UTC(2013, 0);

const describe = (images: readonly Candidate[]): string =>
  images.map(({ container, image, digest }) => `${container} to ${image} (${digest.slice(7, 19)})`).join(', ');

/** Returns the end of a sentence that calls an app up to date, if some of its images were compared with no registry. */
const describePushed = (images: readonly string[]): string =>
  images
    .map((image) => `; ${image} was pushed, so no registry is asked until you run \`robonet image pull ${image}\``)
    .join('');

/**
 * Installs the app's newer images that are due, and reports the result. `platform` acts for the admin who set the
 * schedule.
 */
export async function updateApp(
  platform: Platform,
  records: Records,
  { name, minAgeMs }: ParsedInputOf<Api['autoupdate.run-app']>,
  signal: AbortSignal,
): Promise<RunResult> {
  const { api, clock, members } = platform;
  const { apps } = records;
  const before = (await apps.get(name))?.value ?? UNCHECKED;
  const view = (await api.call('services.list', {})).find((each) => each.name === name);
  if (view === undefined) {
    await new Schedules(platform, records).ofRemovedApp(name);
    return { text: `${name} was removed, so its schedule has ended` };
  }
  const { delegations } = await platform.use('services');
  await delegations.moveHere(name, signal);
  if (delegations.delegateOf(name) !== members.self().aid)
    throw stopped(
      `the schedule of ${name} is not approved for ${members.self().name}; run \`robonet auto-update app ${name}\`, or end it with --off`,
    );
  if (view.spec.replicas === 0) return { text: `${name} is not running` };
  const now = await clock.agreedWall();
  const [offer] = await api.call('services.catalog-updates', { name });
  const tags = offer?.isDelegated === true ? offer.images : {};
  let standing = `${name} is up to date`;
  if (offer?.isDelegated === false) {
    const cause = offer.failure ?? `its schedule does not cover the new version; run \`robonet app update ${name}\``;
    standing = `${name} does not follow its catalogue: ${cause}`.slice(0, 1_000);
    if (before.notified !== standing)
      await api.call('alerts.notify', {
        source: 'auto-update',
        summary: standing,
        severity: 'warning',
        key: `${name} ${now}`,
      });
  }
  const { available, pushed } = await newerImages(platform, view.spec.containers ?? {}, tags, before, now);
  const earlier = await earlierImages(platform, name);
  const obstacleOf = ({ container, digest, since }: Candidate): string | undefined => {
    if (before.failed.includes(digest)) return 'was part of a failed update';
    if (earlier.some((each) => each.container === container && each.digest === digest))
      return 'has run before, and was replaced';
    return now - since < minAgeMs ? 'is too young' : undefined;
  };
  // The images of one catalogue version are installed together or not at all.
  const retagged = available.filter(({ container }) => container in tags);
  const withCatalog = retagged.length > 0 && retagged.every((each) => obstacleOf(each) === undefined);
  const due = available.filter((each) => (retagged.includes(each) ? withCatalog : obstacleOf(each) === undefined));
  const checked = { ...before, checkedAt: now, available, notified: standing };
  await apps.put(name, checked);
  if (available.length === 0) return { text: `${standing}${describePushed(pushed)}`.slice(0, 1_000) };
  if (due.length === 0) {
    const reasons = available.map((each) => `the newest ${each.image} ${obstacleOf(each) ?? 'waits for the others'}`);
    return { text: `${name} stays as it is: ${[...new Set(reasons)].join('; ')}` };
  }
  const awaitsNodes = view.state === 'updating' && view.replicas.some(({ postponed }) => postponed !== undefined);
  if (view.state !== 'healthy' && !awaitsNodes)
    throw stopped(
      `${name} was not updated, because it is not healthy`,
      inTerminal(`Run \`robonet app list ${name}\`.`),
    );

  const pins = Object.fromEntries(
    due.map(({ container, digest, architectures }) => [container, { digest, architectures }]),
  );
  const started = await api
    .call('services.deploy', { name, target: { kind: 'update', pins, withCatalog }, ifRevision: view.revision })
    .catch((error: unknown) => (isFault(error, ERROR_CODE.serviceUnhealthy) ? null : Promise.reject(error)));
  if (started === null) return { text: `${name} stays as it is: its newer images have failed in another update` };
  const { id } = started;
  const digests = due.map(({ digest }) => digest);
  const work = { output: { note: () => undefined }, signal };
  const { deployment } = await followDeployment(api, { name, id }, work, { until: 'postponed' });
  const { phase, error, version, progress } = deployment;
  const isPostponed = !hasEnded(deployment);
  const installed = { version, digests, images: describe(due).slice(0, 500) };
  const remaining = available.filter((each) => !due.includes(each));
  if (isPostponed) {
    // A weekly window may be a week away. The deployment continues without this run, and `reportLateFailures` watches
    // it.
    await apps.put(name, { ...checked, available: remaining, installed: { ...installed, isPostponed } });
    return { text: `${name} will be updated: ${describe(due)}. ${progress.join(' ')}`.slice(0, 1_000) };
  }
  const outcome = phase === 'done' ? 'updated' : phase === 'undone' ? 'undone' : 'failed';
  const text = (
    outcome === 'updated'
      ? `${name} was updated: ${describe(due)}`
      : `the update of ${name} (${describe(due)}) ${outcome === 'undone' ? 'was undone' : 'failed'}: ${error?.message ?? ''}`
  ).slice(0, 1_000);
  const isImageAtFault = (await api.call('services.versions', { name })).some(
    (each) => each.version === version && each.state === 'failed' && each.wasInterrupted !== true,
  );
  await apps.put(name, {
    ...checked,
    available: outcome === 'updated' ? remaining : available,
    failed: [...before.failed, ...(isImageAtFault ? digests : [])].slice(-LIMITS.failedDigestsMax),
    last: { at: now, outcome, text },
    installed: outcome === 'updated' ? installed : undefined,
  });
  // The workflow notifies the owner of a failed run.
  if (outcome === 'failed') throw stopped(text, inTerminal(`Read \`robonet app logs ${name}\`.`));
  await api.call('alerts.notify', { source: 'auto-update', summary: text, severity: 'warning', key: `${name} ${id}` });
  return { text, isUndone: outcome === 'undone' };
}

/**
 * Notifies the owner when a postponed update ends, and corrects the result of an update that failed after it was
 * reported as successful.
 */
export async function reportLateFailures({ api, clock }: Platform, { apps }: Records): Promise<void> {
  for (const { key: name, value } of apps.local.list('').entries) {
    const { installed, ...record } = value;
    if (installed === undefined) continue;
    const history = await api
      .call('services.history', { name })
      .catch((error: unknown) => (isFault(error, ERROR_CODE.serviceNotFound) ? [] : Promise.reject(error)));
    const hasEndedAs = (wanted: (typeof history)[number]['outcome']): boolean =>
      history.some(({ version, outcome }) => version === installed.version && outcome === wanted);
    const key = `${name} ${installed.version}`;
    const { isPostponed = false, ...confirmed } = installed;
    if (isPostponed && hasEndedAs('healthy')) {
      const summary = `${name} was updated: ${installed.images}`;
      await api.call('alerts.notify', { source: 'auto-update', summary, severity: 'warning', key: `${key} done` });
      const last = { at: clock.wall(), outcome: 'updated', text: summary } as const;
      await apps.put(name, { ...record, installed: confirmed, last });
      continue;
    }
    if (!hasEndedAs('failed')) continue;
    const text = isPostponed
      ? `the postponed update of ${name} (${installed.images}) failed; \`robonet status\` has the cause`
      : `the update of ${name} (${installed.images}) failed after clients had reached it, so the earlier version returned. If that keeps exiting on the present data, it gets its data from before the update, and the newer data is set aside; \`robonet status\` shows the result`;
    await api.call('alerts.notify', { source: 'auto-update', summary: text, severity: 'warning', key });
    await apps.put(name, {
      ...record,
      failed: [...record.failed, ...installed.digests].slice(-LIMITS.failedDigestsMax),
      last: { at: clock.wall(), outcome: 'undone', text },
    });
  }
}

async function newerImages(
  { api }: Platform,
  containers: Containers,
  tags: Readonly<Record<string, string>>,
  { available }: AppRecord,
  now: number,
): Promise<{ available: Candidate[]; pushed: string[] }> {
  const found: Candidate[] = [];
  const pushed = new Set<string>();
  for (const [container, { image: present, pin }] of Object.entries(containers)) {
    const image = tags[container] ?? present;
    const { createdAt, isPushed, ...newest } = await api.call('images.inspect', { image, refresh: true });
    if (isPushed === true) pushed.add(image);
    if (newest.digest === pin?.digest) continue;
    const seenAt = available.find(({ digest }) => digest === newest.digest)?.since ?? now;
    const since = createdAt !== null && createdAt > EARLIEST_BUILD ? Math.min(createdAt, seenAt) : seenAt;
    found.push({ container, image, ...newest, since });
  }
  return { available: found, pushed: [...pushed] };
}

/**
 * Returns the images of the app's versions that ran and were replaced. Installing such an image again would undo the
 * owner's rollback.
 */
async function earlierImages({ api }: Platform, name: string): Promise<Version['images']> {
  const versions = await api.call('services.versions', { name });
  const replaced = versions.filter(
    ({ state, snapshot }) => state === 'replaced' || (state === 'failed' && snapshot !== null),
  );
  return replaced.flatMap(({ images }) => images);
}
