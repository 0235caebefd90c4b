/** The buttons and form controls that all screens use. */
import type { ButtonHTMLAttributes, ComponentChildren, VNode } from 'preact';
import { Icon, type IconName } from './icon.tsx';

type ButtonProps = ButtonHTMLAttributes<HTMLButtonElement> & {
  /** Classes besides `button`, as in `quiet small`. */
  readonly look?: string;
};

/** A button that submits no form, unless it has `type="submit"`. */
export function Button({ look, ...rest }: ButtonProps): VNode {
  return <button type="button" class={look ? `button ${look}` : 'button'} {...rest} />;
}

type IconButtonProps = ButtonProps & { readonly icon: IconName; readonly label: string };

/** A button that shows only an icon. */
export function IconButton({ icon, label, ...rest }: IconButtonProps): VNode {
  return (
    <Button look="quiet square" aria-label={label} {...rest}>
      <Icon name={icon} />
    </Button>
  );
}

/** A button within a sentence, which looks like a link. */
export function LinkButton(props: ButtonHTMLAttributes<HTMLButtonElement>): VNode {
  return <button type="button" class="history-link" {...props} />;
}

type CheckboxProps = {
  readonly checked: boolean;
  readonly disabled?: boolean;
  readonly onChange: () => void;
  /** The label. */
  readonly children: ComponentChildren;
};

export function Checkbox({ children, ...input }: CheckboxProps): VNode {
  return (
    <label class="check">
      <input type="checkbox" {...input} />
      {children}
    </label>
  );
}

/** Returns the options of a `select`, from their labels by value. */
export function toOptions(labels: Readonly<Record<string, string>>): VNode[] {
  return Object.entries(labels).map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}
