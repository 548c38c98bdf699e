/** Checks that the kernel can emulate the target processor, because packages run their own programs during installation. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Recipe } from './recipes.ts';
import { useTool } from './tools.ts';

/**
 * Throws, naming what to install or enable, if this machine cannot run programs of `architecture`. Called before the
 * long build starts.
 */
export async function expectToRun(architecture: Recipe['architecture'], use: typeof useTool = useTool): Promise<void> {
  if (architecture === (process.arch === 'x64' ? 'amd64' : process.arch)) return;
  try {
    await use(['arch-test', architecture]);
  } catch (error) {
    if (!isFault(error, ERROR_CODE.imageToolFailed)) throw error;
    throw new Fault(ERROR_CODE.imageToolMissing, `this machine cannot run ${architecture} programs`, {
      next: 'Install an emulator: `apt install qemu-user-static`. If it is installed, register it: `sudo systemctl restart systemd-binfmt`.',
      cause: error,
    });
  }
}
