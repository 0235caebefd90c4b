import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../ui/controls.tsx';
import { Icon, type IconName } from '../ui/icon.tsx';

type ActionProps = {
  readonly icon?: IconName;
  readonly label: string;
  /** Shows the icon alone, with the label on hover. */
  readonly isIcon?: boolean;
  readonly isQuiet?: boolean;
  readonly isPrimary?: boolean;
  /** If it returns a promise, the button is busy until that settles. */
  readonly onClick: () => unknown;
};

export function Action({ icon, label, isIcon, isQuiet, isPrimary, onClick }: ActionProps): VNode {
  const [isBusy, setBusy] = useState(false);
  const look = isIcon ? 'quiet square' : isQuiet ? 'quiet' : isPrimary ? 'primary' : '';
  return (
    <Button
      look={look}
      title={isIcon ? label : undefined}
      aria-label={isIcon ? label : undefined}
      aria-busy={isBusy}
      onClick={() => {
        const result = isBusy ? undefined : onClick();
        if (!(result instanceof Promise)) return;
        setBusy(true);
        void result.finally(() => setBusy(false));
      }}
    >
      {icon && <Icon name={icon} />}
      {!isIcon && label}
    </Button>
  );
}
