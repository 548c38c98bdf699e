/** The images feature inside the running agent. */
import { ignoreLostQuorum } from '#agent/platform/store/store.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { hasRestic, missingSupport } from '#agent/features/deploy/volumes/public/support.ts';
import { containerSkills } from '#agent/platform/workloads/containers.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { assert } from '#core/errors/assert.ts';
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { Builds } from './builds.ts';
import { LocalBuilder } from './local-builder.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { REMOTE_KEYS } from '#mesh/admission/remote.ts';
import { sendOwnBlob } from './remote-blobs.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { Collector } from './collector.ts';
import { bundle } from './contract.ts';
import { Library, objectOf } from './library.ts';
import { IMAGE_LIMITS as LIMITS } from './public/limits.ts';
import { LocalImages } from './local-images.ts';
import { readAll } from './public/manifests.ts';
import { TagChecks } from './tag-checks.ts';

export function start(platform: Platform): Service<'images'> {
  const { authority, health, store } = platform;
  const library = new Library(platform);
  const local = new LocalImages(platform, library);
  const builds = new Builds(platform, library);
  const builder = new LocalBuilder(platform, library);
  const collector = new Collector(platform, library);
  const tags = new TagChecks(platform, library);
  const unloading = health.loop('removing unused images from Podman', { graceMs: LIMITS.collectMs, ...LONG_ROUNDS });
  let unloaded: Promise<unknown> = Promise.resolve();
  const unload = (): void => {
    unloaded = unloaded.then(() => unloading.run(() => local.collect().catch(ignoreLostQuorum)));
  };
  const subscriptions = [store.onChange('trusted/images/', unload), store.raw.onChange(REMOTE_KEYS, unload)];
  platform.loop('removing unused images', { every: LIMITS.collectMs, graceMs: LIMITS.collectMs, ...LONG_ROUNDS }, () =>
    isRemote(platform.members.self()) ? unload() : collector.round().then(unload, ignoreLostQuorum),
  );
  platform.loop('removing partly fetched layers', { every: LIMITS.collectMs }, async () => {
    await library.downloads.collect();
    await local.collectUnfinished();
  });
  platform.loop('trimming the build cache', { every: LIMITS.collectMs, ...LONG_ROUNDS }, () => builder.collect());
  /**
   * Returns the principal's name unless it acts as an admin. The role `user`, which may pull, never counts as an admin,
   * even on the only voter.
   */
  const nonAdminOf = (principal: Principal): string | undefined =>
    principal.role !== 'user' && authority.actsAsAdmin(principal) ? undefined : describePrincipal(principal);
  return {
    touches: {
      // A copy from Docker changes what no name stands for.
      'images.tag': ({ image, fromDocker }) => (fromDocker === undefined ? library.touchesOfTag(image) : []),
      'images.prune': async ({ image }) => {
        const use = image === undefined ? undefined : await library.protectedUse(library.find(image)?.value.tags ?? []);
        if (use === undefined) return [];
        const right = { action: `delete the image ${use.image} of ${use.user}` };
        return [{ kind: 'admin', action: `change its image ${use.image}`, reason: `${use.user} is protected`, right }];
      },
      // Podman reads the Dockerfile as root, and the cache serves the builds of protected apps.
      'images.run-build': (_, { principal, from }) =>
        from === platform.members.self().aid && principal.isManager !== true
          ? []
          : [{ kind: 'admin', action: 'build images here', excludesManagers: true, excludesPermits: true }],
    },
    api: {
      'images.inspect': ({ image, ...freshness }, { signal }) => library.inspect(image, freshness, signal),
      'images.resolve': ({ image, withVolumes, ...freshness }, { signal }) =>
        withVolumes ? library.resolveWithVolumes(image, freshness, signal) : library.resolve(image, freshness, signal),
      'images.newest': ({ images }) => Object.fromEntries(images.map((image) => [image, tags.check(image)])),
      'images.pull': ({ image, ...freshness }, { principal, signal }) =>
        library.as(principal).pull(image, freshness, signal, nonAdminOf(principal)),
      'images.list': () => collector.list(),
      'images.missing': async ({ digests }) => {
        const objects = await library.objects();
        return digests.filter((digest) => !objects.has(objectOf(digest)));
      },
      async *'images.get-blob'({ digest }) {
        yield* library.content(await library.objects(), digest, Infinity);
      },
      'images.put-blob': ({ digest }, { body }) => library.putBlob(digest, body).then(() => null),
      'images.build': (request, context) => builds.run(request, context),
      'images.tag': async ({ image, digest, isPulled, fromDocker }, { principal }) => {
        const pusher = nonAdminOf(principal);
        const pin = await (fromDocker === undefined
          ? library.as(principal).tag(image, digest, pusher, !isPulled)
          : library.as(principal).addCopy(image, digest, pusher, fromDocker === 'local'));
        authority.record(principal, {
          code: 'IMAGE_CHANGED',
          severity: 'info',
          text: `the image ${image} was pushed`,
          data: { digest },
        });
        return pin;
      },
      'images.put-files': async ({ files, dryRun }, { body }) => ({
        digest: await library.putFiles(
          files ?? validate(bundle, JSON.parse((await readAll(body, LIMITS.bundleBytesMax)).toString() || 'null')),
          dryRun,
        ),
      }),
      'images.prune': async ({ image, dryRun }, { principal }) => {
        const removed = await collector.prune(image, dryRun, principal);
        for (const { name, digest } of dryRun ? [] : removed)
          authority.record(principal, {
            code: 'IMAGE_CHANGED',
            text: `the image ${name} was removed`,
            data: { digest },
          });
        return removed;
      },
    },
    rpc: { 'images.load': ({ digests }) => local.load(digests).then(() => null) },
    streams: {
      'images.own-blob': (blob, { from }) => sendOwnBlob(platform, library, from, blob),
      'images.run-build': (order, context) => builder.run(order, context),
    },
    highRiskCommands: { 'images.setup': () => setUp(platform) },
    provides: {
      setUp: () => setUp(platform),
      pin: async (image, dryRun) => {
        if (dryRun) return library.resolve(image, {}, platform.signal);
        const pin = (await Array.fromAsync(library.pull(image, {}, platform.signal, 'a workload'))).at(-1)?.pin;
        assert(pin !== undefined, 'a pull ends with its pin');
        return pin;
      },
      pusherOf: (image, digest) => library.pusherOf(image, digest),
      load: (digests, onProgress) => local.load(digests, onProgress),
      preload: (digest) => local.preload(digest),
      preloadFiles: (digest) => local.preloadFiles(digest),
      files: (digest) => local.files(digest),
    },
    stop: () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    },
  };
}

async function setUp(platform: Platform): Promise<string> {
  const engine = platform.workloads.containers;
  const packages = platform.machine.use(PACKAGES);
  const wasThere = engine.isInstalled() && missingSupport() === null && hasRestic();
  // After a power cut, the programs may be unpacked but not configured.
  await (wasThere ? packages.repair() : packages.install(PODMAN_PACKAGES));
  platform.announce({ skills: containerSkills(engine) });
  return wasThere ? 'Podman was already installed' : 'Podman is installed';
}
