// The embedded engine behaves like the Pulumi CLI on a plugin that answers from the recording.

import { describeRecordedSteps } from "./recorded-steps";

describeRecordedSteps("replaying");
