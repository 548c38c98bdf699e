import type { Platform, Service } from '#agent/platform/feature.ts';

export function start({ node }: Platform): Service<'access'> {
  return {
    api: {
      'access.verify': ({ node: reference }) => node.verify(reference),
      'access.allow': ({ node: reference, grants }) => node.grant(reference, grants),
      'access.policy': ({ rights }) => node.setRightsPolicy(rights),
    },
  };
}
