import type { Clock, Network } from '../../../election/ports.ts';
import type { AskWord } from '../../../server/replica/role/joining/ask-voter.ts';

const TIMEOUT_MS = 3000;

/** Sends four-letter words through the simulated network. Corresponds to `MemberLink.askWord`. */
export function simAskWord(network: Network, clock: Pick<Clock, 'setTimer'>): AskWord {
  return ({ plain }, word) =>
    new Promise((resolve) => {
      let text = '';
      const end = (): void => {
        timer.cancel();
        link.destroy();
        resolve(text);
      };
      const timer = clock.setTimer(TIMEOUT_MS, end);
      const link = network.dial(plain!, TIMEOUT_MS, {
        onOpen: () => link.write(Buffer.from(word)),
        onData: (chunk) => {
          text += chunk.toString();
        },
        onClosed: end,
      });
    });
}
