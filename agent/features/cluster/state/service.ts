import type { Platform, Service } from '#agent/platform/feature.ts';

export function start(platform: Platform): Service<'state'> {
  return {
    api: {
      'state.dismiss': ({ node = platform.members.self().aid, dryRun }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'state.dismiss-here', { dryRun }, { signal }),
    },
    rpc: { 'state.dismiss-here': ({ dryRun }) => ({ files: platform.stateRegistry.dismiss(dryRun) }) },
  };
}
