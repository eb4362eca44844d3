"""Earlier releases and format levels together with this build."""
