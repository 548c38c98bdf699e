import { expect, onTestFinished, test, vi } from 'vitest';
import { WorkloadRegistry } from '#agent/platform/workloads/registry.ts';
import { startAgents } from '#test/kit/agents.ts';

test("status names the machine's sandbox for plugins, or why it has none", async () => {
  const mesh = await startAgents(['a']);
  onTestFinished(() => mesh.stop());
  const mechanism = vi.spyOn(WorkloadRegistry.prototype, 'pluginSandbox');
  onTestFinished(() => mechanism.mockRestore());
  const reported = async () => (await mesh.agents[0].client.call('status', {})).sandbox;

  mechanism.mockReturnValue({ kind: 'bubblewrap' });
  expect(await reported()).toEqual({ available: true, walls: ['bubblewrap'], reason: null });
  mechanism.mockReturnValue({ kind: 'none', why: 'no control group' });
  expect(await reported()).toEqual({ available: false, walls: [], reason: 'no control group' });
});
