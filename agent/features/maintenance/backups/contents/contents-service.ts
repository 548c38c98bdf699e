/** Lists the apps' host paths and pulled images with their sizes, and applies the owner's choice to them. */
import { dataPathsOf, otherWrittenPathsOf, writtenPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import { isLinkFailure } from '#agent/platform/calls/resume.ts';
import type { Api, ApiContext, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { LIVE_FILES } from '../live/port.ts';
import type { Watched } from '../live/schemas.ts';
import { folderOf, nodeOfSource, SCAN_MS_MAX } from '../live/watch-service.ts';
import {
  type Contents,
  type HostPathView,
  isLarge,
  NONE,
  stateOfImages,
  stateOfPath,
  withoutSlash,
} from '../model/contents.ts';
import { patternsWithin } from '../model/exclusions.ts';
import { SERVICE_DEFINITIONS } from '../model/keys.ts';
import { kindsOf } from '../state/kinds.ts';
import { blobName, hostPathOf, SERVICE } from '../state/manifest.ts';
import { changedFilesOf } from './mounted-files.ts';

/** How long a person waits for the size of a host path. */
const PLAN_SCAN_MS = 10 * SECOND;

type Request = ParsedInputOf<Api['backups.contents']>;
type Size = Pick<HostPathView, 'bytes' | 'isLowerBound' | 'error'>;
const NO_SIZE: Size = { bytes: null, isLowerBound: false };

export async function contentsOf(platform: Platform, request: Request, context: ApiContext): Promise<Contents> {
  const { api, members } = platform;
  const state = stateOfImages(request.include);
  const services = (await kindsOf(platform.features)).get(SERVICE);
  const hasApps = platform.node.store.local.list(SERVICE_DEFINITIONS, { limit: 1 }).entries.length > 0;
  if (services === undefined || !hasApps) return { hostPaths: [], images: { state, count: 0, bytes: 0 } };
  const items = await services.state.list(platform.platformOf(services.feature), ['host-paths']);
  const definitions = await api.call('services.definitions', {});
  const unheld = await unheldPathsOf(platform, definitions, context.signal);
  // To do without a mount of /var is no decision on the data in /var/lib/db.
  const isOfUnheld = (excluded: string): boolean =>
    unheld.some(({ path, state }) => path === excluded && state === 'system');
  const choice = { include: request.include, excludes: request.excludes.filter((each) => !isOfUnheld(each)) };
  const decided = (view: HostPathView): HostPathView => {
    const isDeclined = view.state === 'system' && request.include.includes(NONE);
    return isDeclined || request.excludes.includes(view.path) ? { ...view, state: 'excluded' } : view;
  };
  const paths = definitions.flatMap(({ name: app, spec }) =>
    dataPathsOf(spec).map((typed) => ({
      app,
      path: withoutSlash(typed),
      isWritable: writtenPathsOf(spec).includes(typed),
    })),
  );
  const viewOf = async ({ app, path, isWritable }: (typeof paths)[number]): Promise<HostPathView> => {
    const { blobs = [] } = items.find(({ name }) => name === app) ?? {};
    const blob = blobs.find(({ id }) => hostPathOf(blobName(SERVICE, id)) === path);
    const [aid = ''] = blob?.on ?? [];
    const member = members.get(aid);
    const facts = { path, isWritable, isOnOneNode: blob !== undefined, isRemote: isRemote(member) };
    const known = stateOfPath({ ...facts, isHeld: request.held.includes(blob?.id ?? '') }, choice);
    const view = { id: blob?.id ?? null, app, path, node: member?.name ?? null };
    const isShown = request.isPlan && known !== 'read-only';
    if (blob === undefined || (known !== undefined && !isShown))
      return { ...view, ...NO_SIZE, state: known ?? 'spread' };
    const source = { kind: SERVICE, id: blob.id, node: aid };
    const excludes = patternsWithin(path, request.excludes);
    try {
      const size = await measure(platform, { source, excludes }, request.isPlan, context);
      return { ...view, ...size, state: known ?? (isLarge(size.bytes ?? 0) ? 'large' : 'included') };
    } catch (error) {
      context.signal.throwIfAborted();
      // The copy reports an offline node and a missing disk, with their own advice.
      const failsCopy = isLinkFailure(error) || isFault(error, ERROR_CODE.serviceDefinitionRefused);
      return { ...view, ...NO_SIZE, error: messageOf(error), state: known ?? (failsCopy ? 'included' : 'unmeasured') };
    }
  };
  const needed = new Set(items.flatMap(({ needs = [] }) => needs));
  const hasImages = needed.values().some((need) => need.startsWith('image '));
  const pulled = (hasImages ? await api.call('images.list', {}) : []).filter(
    ({ digest, isPushed }) => !isPushed && needed.has(`image ${digest}`),
  );
  return {
    hostPaths: [...(await Promise.all(paths.map(viewOf))), ...unheld.map(decided)],
    images: { state, count: pulled.length, bytes: pulled.reduce((sum, { bytes }) => sum + bytes, 0) },
  };
}

/** Returns what the apps may write to on their nodes, but no backup can hold. */
async function unheldPathsOf(
  platform: Platform,
  definitions: OutputOf<Api['services.definitions']>,
  signal: AbortSignal,
): Promise<HostPathView[]> {
  const hostPaths = definitions.flatMap(({ name: app, spec }) =>
    otherWrittenPathsOf(spec).map(({ path, kind }) => ({
      ...NO_SIZE,
      id: null,
      app,
      path: withoutSlash(path),
      node: null,
      state: kind,
    })),
  );
  const files = await Promise.all(definitions.map((each) => changedFilesOf(platform, each, signal)));
  return [...hostPaths, ...files.flat()];
}

async function measure(platform: Platform, files: Watched, isPlan: boolean, context: ApiContext): Promise<Size> {
  const node = await nodeOfSource(platform, files.source);
  const options = { signal: context.signal, timeoutMs: isPlan ? MINUTE : SCAN_MS_MAX };
  return platform.as(context.principal).rpc.call(node, 'backups.measure-here', { ...files, isPlan }, options);
}

export async function measureHere(
  platform: Platform,
  { source, excludes, isPlan }: Watched & { readonly isPlan: boolean },
): Promise<{ bytes: number; isLowerBound: boolean }> {
  const { path, release } = await folderOf(platform, source);
  const options = { excludes, timeoutMs: isPlan ? PLAN_SCAN_MS : undefined };
  const { bytes, isCutOff } = await platform.machine.use(LIVE_FILES).scan(path, options).finally(release);
  return { bytes, isLowerBound: isCutOff };
}
