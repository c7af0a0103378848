// An option's earlier name. It keeps working, but help and completion do not show it.

import { Option } from "commander";

/** Stores its value under the current option, so giving both names is the same as repeating one. */
export class OldSpelling extends Option {
  /** `current` is the long flag that replaces this one, such as "--output". */
  constructor(
    flags: string,
    readonly current: string,
  ) {
    super(flags, `the same as ${current}`);
    this.hideHelp();
  }

  override attributeName(): string {
    return new Option(this.current).attributeName();
  }
}
