/** `node take-over` for the terminal. It also lets each app with host paths run on the node that has taken over. */
import { takeOverNode } from '#agent/features/deploy/volumes/public/takeover-change.ts';

export const takeOverWithHostPaths: typeof takeOverNode = {
  ...takeOverNode,
  async run(plan, context) {
    const { api, callApproved } = context;
    const outcome = await takeOverNode.run(plan, context);
    const definitions = await api.call('services.definitions', {});
    for (const { service: name, to } of outcome.result?.moved ?? []) {
      const spec = definitions.find((each) => each.name === name)?.spec;
      if (spec?.on.length !== 1 || spec.on[0] !== plan.input.node) continue;
      await callApproved('services.apply', { name, spec: { ...spec, on: [to] } });
    }
    return outcome;
  },
};
