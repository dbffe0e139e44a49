/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

@DisplayName("In the headers of S3,")
class S3HeadersTest {
    @Test
    @DisplayName("a PUT or POST without a body states the length 0")
    void lengths() {
        for (SdkHttpMethod method : List.of(SdkHttpMethod.PUT, SdkHttpMethod.POST)) {
            SdkHttpRequest bare = SdkHttpRequest.builder()
                    .method(method)
                    .uri(URI.create("http://127.0.0.1/store/copy"))
                    .build();

            HttpExecuteRequest sent =
                    Requests.withBody(HttpExecuteRequest.builder().request(bare).build());

            assertEquals(Optional.of("0"), sent.httpRequest().firstMatchingHeader("Content-Length"));
            assertTrue(sent.contentStreamProvider().isPresent(), "the JDK sends a length only with a body");
        }
    }

    @Test
    @DisplayName("an object's version brings a warning, unless a rule expires versions")
    void versions() {
        HeadObjectResponse.Builder object = HeadObjectResponse.builder().versionId("7");
        object.sdkHttpResponse(SdkHttpResponse.builder().statusCode(200).build());

        assertTrue(
                S3Bucket.warningsAbout(object.build(), () -> false).toString().contains("grows for ever"));
        assertEquals(List.of(), S3Bucket.warningsAbout(object.build(), () -> true));
    }
}
