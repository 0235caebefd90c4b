package okapi;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Disables the tests of Apache's that set the limits of multiRead on the server in their own JVM, which has no effect on an
 * external server. The differential tests compare these limits.
 */
public final class EmbeddedServerTests implements ExecutionCondition {
    private static final String NAMES = "testMultiRead(OpCountLimit|ResponseByteLimit|LimitsDisabled).*";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return context.getTestMethod().filter(method -> method.getName().matches(NAMES)).isPresent()
            ? ConditionEvaluationResult.disabled("it configures the server in this JVM")
            : ConditionEvaluationResult.enabled("it is a client only");
    }
}
