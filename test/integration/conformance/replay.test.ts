// The embedded engine behaves like the Pulumi CLI on a plugin that answers from the recording.

import { describeRecordedSteps } from "../../conformance/recorded-steps";

describeRecordedSteps("replaying");
