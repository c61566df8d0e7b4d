//! Generates the client and the server. With a `.proto` file, this would need `protoc`.

use tonic_build::manual::{Builder, Method, Service};

fn main() {
    let method = |name: &str, route: &str, input: &str, output: &str| {
        let method = Method::builder().name(name).route_name(route);
        method.input_type(input).output_type(output).codec_path("tonic_prost::ProstCodec")
    };
    let service = Service::builder()
        .name("Guests")
        .package("party")
        .method(method("invite", "Invite", "crate::Guest", "crate::Empty").build())
        .method(method("list", "List", "crate::Empty", "crate::Guest").server_streaming().build());
    Builder::new().compile(&[service.build()]);
}
