// The embedded engine behaves like the Pulumi CLI on the plugin that was recorded.

import { describeRecordedSteps } from "../../conformance/recorded-steps";

describeRecordedSteps("recorded");
