package gavel.junit;

import gavel.Gavel;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives a JUnit 5 test an empty {@link TestMember} of its own, as a parameter of the type {@link Gavel} or
 * {@link TestMember}. The member is closed after the test. One that a constructor or a {@code @BeforeAll} method
 * requests is shared by the class.
 *
 * <pre><code>
 * &#64;ExtendWith(GavelExtension.class)
 * class DeployTest {
 *     &#64;Test
 *     void deploys(Gavel gavel) {
 *         gavel.put("app/build", "7");
 *     }
 * }
 * </code></pre>
 */
public final class GavelExtension implements ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(GavelExtension.class);

    private record Resource(TestMember member) implements ExtensionContext.Store.CloseableResource {
        @Override
        public void close() {
            member.close();
        }
    }

    /** JUnit creates the extension. */
    public GavelExtension() {}

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return List.of(Gavel.class, TestMember.class).contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        TestMember member = context.getStore(NAMESPACE)
                .getOrComputeIfAbsent(Resource.class, key -> new Resource(TestMember.start()), Resource.class).member;
        return parameter.getParameter().getType() == Gavel.class ? member.client() : member;
    }
}
